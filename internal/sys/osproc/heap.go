package osproc

import runtimemetrics "runtime/metrics"

// heapMetrics are the figures of the Go runtime that INFO memory shows.
var heapMetrics = []string{"/memory/classes/heap/objects:bytes", "/memory/classes/total:bytes", "/memory/classes/heap/released:bytes"}

// GoHeap reads the bytes of live and dead objects of the Go heap, and all that
// the Go runtime has mapped and not given back.
func GoHeap() (objects, mapped int64) {
	samples := make([]runtimemetrics.Sample, len(heapMetrics))
	for i, name := range heapMetrics {
		samples[i].Name = name
	}
	runtimemetrics.Read(samples)
	return int64(samples[0].Value.Uint64()), int64(samples[1].Value.Uint64() - samples[2].Value.Uint64())
}
