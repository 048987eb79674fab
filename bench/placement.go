//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"

	"golang.org/x/sys/unix"
)

// placement assigns CPUs to the servers and to the load generator, which is this process. The zero value binds nothing.
type placement struct {
	all, server, load []int
}

// findPlacement divides the CPUs that this process may use. The error says why nothing can be bound.
func findPlacement(ioThreads int) (placement, error) {
	all, err := affinity(0)
	if err != nil {
		return placement{}, err
	}
	if err := bindThread(0, all); err != nil {
		return placement{}, err
	}
	// Setting GOMAXPROCS stops the runtime from lowering it with the affinity. Some loads need two running goroutines.
	runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	return divideCPUs(all, ioThreads, physicalCore)
}

// divideCPUs gives the last CPU to the load and the others to the servers. A hardware thread on the load's core stays
// unused if the servers have enough CPUs without it.
func divideCPUs(all []int, ioThreads int, core func(cpu int) string) (placement, error) {
	last, needed := len(all)-1, max(ioThreads, 1)
	if last < needed {
		return placement{}, fmt.Errorf("the servers and the load need %d CPUs, and this process has %d", needed+1, len(all))
	}
	server := slices.DeleteFunc(slices.Clone(all), func(cpu int) bool { return core(cpu) == core(all[last]) })
	if len(server) < needed {
		server = all[:last]
	}
	return placement{all: all, server: server, load: all[last:]}, nil
}

// physicalCore identifies the core of a CPU. It returns "" if the system does not publish its topology.
func physicalCore(cpu int) string {
	text, _ := os.ReadFile(fmt.Sprintf("/sys/devices/system/cpu/cpu%d/topology/thread_siblings_list", cpu))
	return string(text)
}

func (p placement) String() string {
	if p.all == nil {
		return "nothing is bound to a CPU"
	}
	return fmt.Sprintf("servers bound to CPUs %v, load to CPUs %v", p.server, p.load)
}

// spawn calls start on a thread that is bound to the servers' CPUs. A child process inherits the binding, so it covers
// all of its threads, and the child sizes its thread pools for the CPUs that it really has.
func (p placement) spawn(start func() error) error {
	if p.all == nil {
		return start()
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := bindThread(0, p.server); err != nil {
		return err
	}
	return errors.Join(start(), bindThread(0, p.load))
}

// bind moves this process to the load's CPU, and the given processes to the servers' CPUs.
func (p placement) bind(servers ...int) error {
	return errors.Join(bindProcesses(p.load, os.Getpid()), bindProcesses(p.server, servers...))
}

// release lets this process and the given ones use all CPUs.
func (p placement) release(servers ...int) error {
	return errors.Join(bindProcesses(p.all, os.Getpid()), bindProcesses(p.all, servers...))
}

// bindProcesses binds all threads of the processes. It does nothing if cpus is nil.
func bindProcesses(cpus []int, pids ...int) error {
	bound := map[int]bool{}
	// A thread may start another one before it is bound, so repeat until no new thread appears.
	for again := cpus != nil; again; {
		again = false
		tids, err := threadIDs(pids...)
		if err != nil {
			return err
		}
		for _, tid := range tids {
			if bound[tid] {
				continue
			}
			if err := bindThread(tid, cpus); err != nil && !errors.Is(err, unix.ESRCH) {
				return err
			}
			bound[tid] = true
			again = true
		}
	}
	return nil
}

// bindThread sets the CPUs of a thread; 0 is the calling thread.
func bindThread(tid int, cpus []int) error {
	var set unix.CPUSet
	for _, cpu := range cpus {
		set.Set(cpu)
	}
	return os.NewSyscallError("sched_setaffinity", unix.SchedSetaffinity(tid, &set))
}

// affinity returns the CPUs of a thread; 0 is the calling thread.
func affinity(tid int) ([]int, error) {
	var set unix.CPUSet
	if err := unix.SchedGetaffinity(tid, &set); err != nil {
		return nil, os.NewSyscallError("sched_getaffinity", err)
	}
	var cpus []int
	for cpu := 0; len(cpus) < set.Count(); cpu++ {
		if set.IsSet(cpu) {
			cpus = append(cpus, cpu)
		}
	}
	return cpus, nil
}
