package server

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// randomStream is commands as a primary sends them.
func randomStream(r *rand.Rand, n int) []string {
	key := func() string { return fmt.Sprint("k", r.IntN(30)) }
	one := func() string {
		switch r.IntN(12) {
		case 0:
			return encode("DEL", key(), key(), key())
		case 1:
			return encode("LPUSH", "l"+key(), strings.Repeat("x", r.IntN(300)))
		case 2:
			return encode("RENAME", key(), key()) // may fail
		case 3:
			return encode("HSET", "h"+key(), "f", fmt.Sprint(r.IntN(9)), "g", "1")
		case 4:
			return encode("MSET", key(), "1", key(), "2")
		case 5:
			return encode("NOSUCH", key())
		}
		return encode("SET", key(), fmt.Sprint(r.IntN(1000)))
	}
	var out []string
	for range n {
		switch r.IntN(40) {
		case 0:
			out = append(out, encode("SELECT", fmt.Sprint(r.IntN(3))))
		case 1:
			out = append(out, encode("FLUSHDB"))
		case 2:
			out = append(out, encode("SWAPDB", "0", "1"))
		case 3:
			out = append(out, "\n", encode("PING"))
		case 4, 5, 6, 7, 8:
			out = append(out, encode("MULTI"))
			for range r.IntN(5) {
				if r.IntN(10) == 0 {
					out = append(out, encode("SELECT", fmt.Sprint(r.IntN(3))))
				}
				if r.IntN(15) == 0 {
					out = append(out, encode("FLUSHDB"))
				}
				out = append(out, one())
			}
			out = append(out, encode("EXEC"))
		default:
			out = append(out, one())
		}
	}
	return out
}

// TestStreamInPieces sends a stream in pieces of any length, over connections that
// break, to a node with readers, and compares with a node that got it as a client's
// commands.
func TestStreamInPieces(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 1))
			commands := randomStream(r, repeats(500, 2000))
			stream := strings.Join(commands, "")
			twin := startNode(t, false)
			tc := twin.dial()
			for _, c := range commands {
				if tc.raw(c); c != "\n" {
					tc.read()
				}
			}

			n := startNode(t, false)
			p := newFakePrimary(t)
			n.follow(p)
			l := p.accept()
			l.handshake()
			l.full(0, dumpOf(t))
			stop := make(chan struct{})
			defer close(stop)
			go readOn(n.dial(), stop)
			at := 0
			for at < len(stream) {
				size := min(1+r.IntN(1<<r.IntN(15)), len(stream)-at)
				l.send(stream[at : at+size])
				at += size
				if r.IntN(60) == 0 {
					l.nc.Close()
					l = p.accept()
					var asked int
					_, err := fmt.Sscanf(l.handshake(), "PSYNC "+fakeID+" %d", &asked)
					require.NoError(t, err)
					l.send("+CONTINUE\r\n")
					at = asked - 1
				}
			}
			l.ack(int64(len(stream)))
			require.Equal(t, tc.do("DEBUG", "DIGEST"), n.dial().do("DEBUG", "DIGEST"))
		})
	}
}

// readOn reads keys until it is told to stop.
func readOn(c *testClient, stop chan struct{}) {
	patient := c.nc.Wait
	for {
		select {
		case <-stop:
			return
		default:
			c.nc.Write([]byte(encode("MGET", "k1", "k2", "k3") + encode("LLEN", "lk4")))
			time.Sleep(100 * time.Microsecond)
			c.in.Discard(c.in.Buffered())
			c.nc.Wait = time.Millisecond
			c.in.Peek(1)
			c.nc.Wait = patient
		}
	}
}
