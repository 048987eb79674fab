// Package reactor runs tasks that never block, and gives them byte streams that wake them.
//
// A [Poller] does that on an event loop, where waking a task costs no thread switch. [Goroutines] does it on systems
// without event loops. Code that should work with both must allow different tasks to run at the same time.
//
// A [Batcher] reads or writes many of a loop's sockets at once (batch_linux.go), optionally through io_uring (ring_linux.go).
//
// A [Linger] closes sockets without losing their last output.
//
// reactor.go has the interfaces. The implementations of [Pipe] are in socket_linux.go, pumped.go and pair.go.
package reactor
