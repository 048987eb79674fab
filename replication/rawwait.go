package replication

import (
	"sync/atomic"
	"syscall"
	"time"
)

// A primary under load sends several times in a millisecond, and its replica reads
// as often. To hand the processor over to the Go scheduler and take it back each
// time costs more than to keep it during the wait, as the event loops do. Only one
// goroutine at a time does so here, so that others find a processor, and for a
// millisecond at most, as the collector has to wait for it. On systems without event
// loops nobody does.
var rawWaiting atomic.Bool

// awaitBriefly waits at most a millisecond for bytes, or the connection's end.
func awaitBriefly(conn syscall.RawConn) {
	if haveRawWait && rawWaiting.CompareAndSwap(false, true) {
		_ = conn.Control(func(fd uintptr) { pollIn(fd, time.Millisecond) }) // fails on a closed connection: so will the read
		rawWaiting.Store(false)
	}
}

// restBriefly sleeps for d, at most a millisecond, while the word has the value, and
// reports whether it did.
func restBriefly(word *atomic.Uint32, value uint32, d time.Duration) bool {
	if !haveRawWait || !rawWaiting.CompareAndSwap(false, true) {
		return false
	}
	waitWord(word, value, d)
	rawWaiting.Store(false)
	return true
}
