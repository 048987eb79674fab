package osproc

import (
	"sync/atomic"
	"time"
)

// MemorySample is the memory of the process and the machine, in bytes.
type MemorySample struct {
	Resident, System    int64
	GoObjects, GoMapped int64 // see GoHeap
	taken               time.Time
}

// sampleLifetime is well below the 100 ms for which Redis keeps its sample of the resident size.
const sampleLifetime = 10 * time.Millisecond

var lastSample atomic.Pointer[MemorySample]

// RecentMemory returns a sample that is at most sampleLifetime old. Taking one needs two system calls and a lock of the runtime.
func RecentMemory() MemorySample {
	if s := lastSample.Load(); s != nil && time.Since(s.taken) < sampleLifetime {
		return *s
	}
	return SampleMemory()
}

// SampleMemory takes a new sample, which RecentMemory returns from then on.
func SampleMemory() MemorySample {
	s := &MemorySample{taken: time.Now(), Resident: ResidentBytes(), System: SystemMemory()}
	s.GoObjects, s.GoMapped = GoHeap()
	lastSample.Store(s)
	return *s
}
