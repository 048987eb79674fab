package s3server

import (
	"context"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Mode is how a Front treats connections, including those that are open.
type Mode int32

const (
	Healthy Mode = iota
	Absent       // closes a connection as soon as it carries data
	Hung         // holds all data back until the mode changes
	Slow         // delays each piece of at most 16 KiB by 100 ms
)

// Front is a TCP relay on loopback.
type Front struct {
	Endpoint string // use it instead of the server's
	mode     atomic.Int32
}

// Front starts a healthy relay to the server, which ends with the test.
func (s *Server) Front(t testing.TB) *Front {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	f := &Front{Endpoint: "http://" + listener.Addr().String()}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { f.serve(ctx, client, strings.TrimPrefix(s.Endpoint, "http://")) })
		}
	})
	t.Cleanup(func() {
		cancel()
		listener.Close()
		running.Wait()
	})
	return f
}

// Set changes the mode.
func (f *Front) Set(mode Mode) { f.mode.Store(int32(mode)) }

func (f *Front) is(mode Mode) bool { return Mode(f.mode.Load()) == mode }

func (f *Front) serve(ctx context.Context, client net.Conn, addr string) {
	defer client.Close()
	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer server.Close()
	ctx, cancel := context.WithCancel(ctx)
	go f.relay(ctx, cancel, server, client)
	go f.relay(ctx, cancel, client, server)
	<-ctx.Done()
}

func (f *Front) relay(ctx context.Context, done func(), to, from net.Conn) {
	defer done()
	buffer := make([]byte, 16<<10)
	for {
		n, err := from.Read(buffer)
		for f.is(Hung) && ctx.Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
		if f.is(Slow) {
			time.Sleep(100 * time.Millisecond)
		}
		if err != nil || f.is(Absent) {
			return
		}
		if _, err := to.Write(buffer[:n]); err != nil {
			return
		}
	}
}
