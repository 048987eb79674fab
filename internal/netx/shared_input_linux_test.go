package netx

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/internal/testing/testrun"
)

// borrowAtRandom is a loop that borrows and returns the input until done is closed.
func borrowAtRandom(t *testing.T, in *SharedInput, done <-chan struct{}, handle func([]byte) int) {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if !assert.NoError(t, err) {
		return
	}
	defer unix.Close(epoll)
	buf, events := make([]byte, 64), make([]unix.EpollEvent, 1)
	for {
		select {
		case <-done:
			return
		default:
		}
		if !in.Borrow(epoll, unix.EpollEvent{Events: unix.EPOLLIN}) {
			return
		}
		for range rand.IntN(20) {
			if n, _ := unix.EpollWait(epoll, events, 1); n > 0 && !in.Poll(buf, handle) {
				break
			}
		}
		in.Return(epoll)
	}
}

// Borrowers handle only the bytes below 200. Each piece is sent when the previous one has been handled.
func TestSharedInputKeepsTheOrder(t *testing.T) {
	eachUnpolled(t, func(t *testing.T, nc net.Conn, _ *unpolled, peer net.Conn) {
		var mu sync.Mutex
		var got []byte
		arrived := sync.NewCond(&mu)
		take := func(b []byte) int {
			mu.Lock()
			defer mu.Unlock()
			got = append(got, b...)
			arrived.Signal()
			return len(b)
		}
		in, done, borrowed := ShareInput(nc), make(chan struct{}), 0
		var tasks sync.WaitGroup
		for range 2 {
			tasks.Go(func() {
				borrowAtRandom(t, in, done, func(b []byte) int {
					n := 0
					for n < len(b) && b[n] < 200 {
						n++
					}
					borrowed += n
					return take(b[:n])
				})
			})
		}
		tasks.Go(func() {
			defer close(done)
			for buf := make([]byte, 16); ; {
				n, err := in.Read(buf, true)
				if take(buf[:n]); err != nil {
					assert.Equal(t, io.EOF, err)
					return
				}
			}
		})
		sent := 0
		all := randomBytes(1 << 20)
		for pieces, byBorrowers := 0, false; pieces < 300 || !byBorrowers; pieces++ {
			n, err := peer.Write(all[sent : sent+1+rand.IntN(1<<rand.IntN(9))])
			require.NoError(t, err)
			mu.Lock()
			for sent += n; len(got) < sent; {
				arrived.Wait()
			}
			mu.Unlock()
			in.mu.Lock()
			byBorrowers = borrowed > 0
			in.mu.Unlock()
		}
		peer.Close()
		tasks.Wait()
		require.True(t, bytes.Equal(all[:sent], got))
	})
}

func TestOwnerReadsWhileItsBorrowerIsStuck(t *testing.T) {
	testrun.Tier2(t)
	eachUnpolled(t, func(t *testing.T, nc net.Conn, _ *unpolled, peer net.Conn) {
		epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
		require.NoError(t, err)
		defer unix.Close(epoll)
		in, buf := ShareInput(nc), make([]byte, 16)
		require.True(t, in.Borrow(epoll, unix.EpollEvent{Events: unix.EPOLLIN}))
		go peer.Write([]byte("x"))
		n, err := in.Read(buf, true)
		require.NoError(t, err)
		require.Equal(t, "x", string(buf[:n]))
		go nc.Close()
		_, err = in.Read(buf, true)
		require.ErrorIs(t, err, net.ErrClosed)
	})
}

// The borrower empties the socket before Go's poller has noticed the input.
func TestBorrowerWakesAnOwnerThatWaitsForTheSocket(t *testing.T) {
	eachUnpolled(t, func(t *testing.T, nc net.Conn, socket *unpolled, _ net.Conn) {
		in, got := ShareInput(nc), make(chan string, 1)
		go func() {
			buf := make([]byte, 16)
			n, _ := in.Read(buf, true)
			got <- string(buf[:n])
		}()
		awaitWaiting(t, &socket.in)
		in.readNow = func(p []byte) (int, error) { return copy(p, "receipt"), nil }
		in.Poll(make([]byte, 16), func([]byte) int { return 0 })
		require.Equal(t, "receipt", <-got)
	})
}
