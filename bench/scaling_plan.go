//go:build linux

package main

import (
	"fmt"
	"slices"
)

// maxIOThreads is the largest value of io-threads that all servers accept.
const maxIOThreads = 128

// scalingStep is one number of server CPUs, with the placement of all processes.
type scalingStep struct {
	placement
	serverCPUs  int
	loadThreads int   // if bound, one for each CPU of the load
	replica     []int // CPUs
}

func (s scalingStep) String() string {
	text := fmt.Sprintf("%s, %s; %s", plural(s.serverCPUs, "server CPU"), plural(s.loadThreads, "load thread"), s.placement)
	if s.replica != nil {
		text += fmt.Sprintf(", replica to CPUs %v", s.replica)
	}
	return text
}

// unboundSteps exercise several server and load threads on any machine.
var unboundSteps = []scalingStep{{serverCPUs: 1, loadThreads: 1}, {serverCPUs: 2, loadThreads: 2}}

// scalingSteps plans 1, 2, 4, ... server CPUs, up to half of the cores: without pipelining, a request costs the generator
// about as much as the server. A replica gets an eighth of the other cores, or shares the only one with the load.
// There must be at least two CPUs.
func scalingSteps(all []int, withReplica bool, core func(cpu int) string) []scalingStep {
	cores := groupByCore(all, core)
	server, rest := spread(cores[:len(cores)/2]), cores[len(cores)/2:]
	var replica []int
	if withReplica {
		split := len(rest) - max(len(rest)/8, 1)
		replica = spread(rest[split:])
		rest = rest[:max(split, 1)]
	}
	load := spread(rest)
	most := min(len(server), maxIOThreads)
	var steps []scalingStep
	for n := 1; ; n = min(2*n, most) {
		threads := min(2*n, len(load))
		steps = append(steps, scalingStep{placement{all: all, server: server[:n], load: load[:threads]}, n, threads, replica})
		if n == most {
			return steps
		}
	}
}

// groupByCore returns the CPUs of each physical core. With an unknown topology or one core, each CPU counts as a core.
func groupByCore(all []int, core func(cpu int) string) [][]int {
	var cores [][]int
	index := map[string]int{}
	for _, cpu := range all {
		name := core(cpu)
		if _, ok := index[name]; !ok {
			index[name] = len(cores)
			cores = append(cores, nil)
		}
		cores[index[name]] = append(cores[index[name]], cpu)
	}
	if len(cores) == 1 {
		return slices.Collect(slices.Chunk(all, 1))
	}
	return cores
}

// spread lists the first hardware thread of every core, then the second, and so on.
func spread(cores [][]int) []int {
	var cpus []int
	for thread := 0; ; thread++ {
		before := len(cpus)
		for _, core := range cores {
			if thread < len(core) {
				cpus = append(cpus, core[thread])
			}
		}
		if len(cpus) == before {
			return cpus
		}
	}
}

// peerThreads are the values of io-threads that a reference server tries. More threads are not always faster there,
// because one thread executes all commands.
func peerThreads(cpus int) []int {
	threads := []int{1, min(cpus, 8), max(cpus/2, 1), cpus}
	slices.Sort(threads)
	return slices.Compact(threads)
}
