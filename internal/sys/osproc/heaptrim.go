package osproc

import (
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"clusternode/internal/sys/bufpool"
)

const (
	period = time.Second
	// worthwhile is the least expected gain of a trim, in bytes.
	worthwhile = 8 << 20
	// A process that allocates more than this part of its heap per period collects soon by itself,
	// and would need the memory again.
	busyShare = 8
	// A process that allocates less than quietBytes per period will not collect for minutes. For it, an eighth of a
	// heap above smallHeap is worthwhile too.
	quietBytes = 16 << 10
	smallHeap  = 6 << 20
	// pauseFactor times the duration of a trim passes before the next one.
	pauseFactor = 20
)

// HeapTrimmer decides when to trim. The zero value is ready.
type HeapTrimmer struct {
	mu        sync.Mutex // held during a trim; guards the rest
	next      time.Time
	allocated int64 // since the process started, at the last check
	resident  int64 // the lowest since the last trim
	buffers   int64 // the caller's, at the last trim
	released  int64 // by bufpool since the last trim
}

// Tick must be called at least once a second. buffers is the memory of the caller's connections:
// it may have been in use at the last trim and have become garbage since, without any allocation.
// A trim may take long, so it runs in a goroutine that spawn starts.
func (t *HeapTrimmer) Tick(buffers int64, spawn func(func())) {
	if !t.mu.TryLock() {
		return
	}
	if !t.check(time.Now(), buffers) {
		t.mu.Unlock()
		return
	}
	spawn(func() {
		defer t.mu.Unlock()
		t.trim(buffers)
	})
}

func (t *HeapTrimmer) check(now time.Time, buffers int64) bool {
	if now.Before(t.next) {
		return false
	}
	t.next = now.Add(period * 9 / 10) // the next tick may come a little early
	t.released += int64(bufpool.Release(now))
	allocated, resident := readHeap()
	return t.due(allocated, resident, buffers)
}

func (t *HeapTrimmer) trim(buffers int64) {
	now := time.Now()
	bufpool.ReleaseSmall()
	debug.FreeOSMemory()
	_, t.resident = readHeap()
	t.buffers, t.released = buffers, 0
	t.next = now.Add(max(period, pauseFactor*time.Since(now)))
}

func (t *HeapTrimmer) due(allocated, resident, buffers int64) bool {
	busy := allocated-t.allocated > resident/busyShare
	least := int64(worthwhile)
	if allocated-t.allocated < quietBytes && resident > smallHeap {
		least = min(least, resident/8)
	}
	t.allocated, t.resident = allocated, min(t.resident, resident)
	return !busy && resident-t.resident+max(t.buffers-buffers, 0)+t.released >= least
}

func readHeap() (allocated, resident int64) {
	samples := [...]metrics.Sample{
		{Name: "/gc/heap/allocs:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
	}
	metrics.Read(samples[:])
	return int64(samples[0].Value.Uint64()), int64(samples[1].Value.Uint64() + samples[2].Value.Uint64())
}
