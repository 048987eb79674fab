// Package osproc wraps the system calls with which a node observes and schedules its own process: CPU time, resident
// memory, time slices, CPU lists, the open files limit, incremental writeback of large files and non-blocking
// socket writes. It also reports the revision that the binary was built from, and has a cheap wall clock.
//
// Most of them exist only on Linux. On other systems the functions do nothing, report zero or use a portable
// substitute, so callers need no build tags. ParseCPUs is the exception.
//
// HeapTrimmer returns unused Go heap to the system after a burst of large requests or replies. The runtime alone takes
// minutes for that, because a process that has stopped allocating does not collect garbage. A trim is a forced
// collection that runs when allocation has calmed down, and takes a bounded share of the time.
//
// Aligned lets periodic timers share their wakeups, which lowers the CPU time of an idle node.
//
// Start reading at aside_linux.go, which explains how background work leaves the CPU to the event loops.
package osproc
