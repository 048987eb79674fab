//go:build linux

package main

import (
	"os"
	"os/exec"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDivideCPUs(t *testing.T) {
	core := func(cpu int) string { return strconv.Itoa(cpu % 2) }
	for _, tc := range []struct {
		all       []int
		ioThreads int
		server    []int
	}{
		{[]int{3}, 0, nil},
		{[]int{2, 3}, 0, []int{2}},
		{[]int{2, 3}, 2, nil},
		{[]int{1, 3}, 0, []int{1}},
		{[]int{0, 1, 2, 3}, 0, []int{0, 2}},
		{[]int{0, 1, 2, 3}, 3, []int{0, 1, 2}},
	} {
		p, err := divideCPUs(tc.all, tc.ioThreads, core)
		require.Equal(t, tc.server == nil, err != nil, tc)
		require.Equal(t, tc.server, p.server, tc)
	}
}

func TestPlacementBindsAChildAndIsRestored(t *testing.T) {
	all, err := affinity(0)
	require.NoError(t, err)
	p := placement{all: all, server: all[:1], load: all[len(all)-1:]}
	expect := func(tid int, want []int) {
		t.Helper()
		got, err := affinity(tid)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	require.NoError(t, new(config).placed(p, func() error {
		child := exec.Command("cat")
		input, err := child.StdinPipe()
		require.NoError(t, err)
		defer input.Close()
		require.NoError(t, p.spawn(child.Start))
		pid := child.Process.Pid
		expect(pid, p.server)
		require.NoError(t, p.release(pid))
		expect(pid, all)
		require.NoError(t, p.bind(pid))
		expect(pid, p.server)
		expect(os.Getpid(), p.load)
		require.NoError(t, input.Close())
		return child.Wait()
	}))
	expect(os.Getpid(), all)
}
