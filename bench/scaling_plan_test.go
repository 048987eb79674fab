//go:build linux

package main

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestScalingSteps(t *testing.T) {
	for _, tc := range []struct {
		cpus, cores  int
		replica      bool
		server, load []int // numbers of CPUs, by step
	}{
		{2, 2, false, []int{1}, []int{1}},
		{8, 8, false, []int{1, 2, 4}, []int{2, 4, 4}},
		{8, 8, true, []int{1, 2, 4}, []int{2, 3, 3}},
		{8, 4, true, []int{1, 2, 4}, []int{2, 2, 2}},
		{12, 6, false, []int{1, 2, 4, 6}, []int{2, 4, 6, 6}},
		{32, 16, false, []int{1, 2, 4, 8, 16}, []int{2, 4, 8, 16, 16}},
		{128, 64, true, []int{1, 2, 4, 8, 16, 32, 64}, []int{2, 4, 8, 16, 32, 56, 56}},
	} {
		var all, server, load []int
		for cpu := range tc.cpus {
			all = append(all, cpu)
		}
		core := func(cpu int) string { return strconv.Itoa(cpu * tc.cores / tc.cpus) }
		for _, step := range scalingSteps(all, tc.replica, core) {
			server = append(server, step.serverCPUs)
			load = append(load, step.loadThreads)
			require.Len(t, step.server, step.serverCPUs)
			require.Len(t, step.load, step.loadThreads)
			require.Equal(t, tc.replica, len(step.replica) > 0)
			owners := map[string]int{}
			for role, cpus := range [][]int{step.server, step.load, step.replica} {
				for _, cpu := range cpus {
					owner, taken := owners[core(cpu)]
					require.True(t, !taken || owner == role, "a core has two roles in %v", step)
					owners[core(cpu)] = role
				}
				if role == 0 {
					require.Len(t, owners, min(step.serverCPUs, tc.cores/2), "second hardware threads come last")
				}
			}
		}
		require.Equal(t, tc.server, server, tc)
		require.Equal(t, tc.load, load, tc)
	}
}

func TestScalingOnTwoCPUsWithoutTopology(t *testing.T) {
	all := []int{3, 5}
	want := scalingStep{placement{all: all, server: all[:1], load: all[1:]}, 1, 1, all[1:]}
	require.Equal(t, []scalingStep{want}, scalingSteps(all, true, func(int) string { return "" }))
}

func TestPeerThreads(t *testing.T) {
	for cpus, want := range map[int][]int{1: {1}, 2: {1, 2}, 8: {1, 4, 8}, 64: {1, 8, 32, 64}} {
		require.Equal(t, want, peerThreads(cpus))
	}
}
