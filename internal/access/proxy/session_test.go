package proxy

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/reactor"
)

// manualReactor lets its owner run the only task.
type manualReactor struct {
	reactor.Reactor
	run func()
}

func (r *manualReactor) Task(run func()) (wake func()) {
	r.run = run
	return func() {}
}

// BenchmarkSetAndGet measures a session's own work for a pipeline of 16 commands.
func BenchmarkSetAndGet(b *testing.B) {
	var r manualReactor
	s := newScene(b, &r)
	requests := bytes.Repeat([]byte(crlf(aggregate("*", "SET", "a", "v"), aggregate("*", "GET", "a"))), 8)
	replies := bytes.Repeat([]byte(crlf("+OK", "$1", "v")), 8)
	buf := make([]byte, len(requests))
	pass := func(data []byte, from, to *actor) {
		_, _ = from.pipe.Write(data) // if the session has ended, Read fails too
		for total := 0; total < len(data); {
			r.run()
			n, err := to.pipe.Read(buf)
			if err != nil {
				b.Fatal(err)
			}
			total += n
		}
	}
	b.ReportAllocs()
	for b.Loop() {
		pass(requests, s.client, s.local)
		pass(replies, s.local, s.client)
	}
	require.Zero(b, s.proxy.Stats.Closed.Load())
	s.local.pipe.Close()
	r.run()
}
