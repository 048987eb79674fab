package mux

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/reactor"
	"clusternode/internal/testing/testrun"
)

// side is a link that is flushed only when it has asked for that, or its connection has not taken everything.
type side struct {
	*Link
	due bool
}

func newSides() (dialed, accepted *side) {
	dialed, accepted = new(side), new(side)
	dialed.Link = Dialed(func() { dialed.due = true })
	accepted.Link = Accepted(func() { accepted.due = true })
	return dialed, accepted
}

func (s *side) sendTo(t *testing.T, peer *side, most int) (opened []*Channel) {
	if !s.due {
		return nil
	}
	s.due = false
	require.NoError(t, s.Flush(func(b []byte) (n int, err error) {
		n, s.due = min(len(b), most), len(b) > most
		opened, err = peer.Receive(b[:n])
		return n, err
	}))
	return opened
}

// All bytes arrive in order although one channel is never read, and each end acts only when it is woken.
func TestChannelsAreIndependent(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(5) {
		rng := rand.New(rand.NewPCG(seed, 0))
		text := make([]byte, 3*reactor.Window)
		_, _ = rand.NewChaCha8([32]byte{byte(seed)}).Read(text)
		type transfer struct {
			from, to       *Channel
			writes, reads  bool
			sent, received int
		}
		a, b := newSides()
		transfers := make([]transfer, 2*wakeAtOnce)
		for i := range transfers {
			x := &transfers[i]
			x.from, _ = a.Open()
			x.to, x.writes, x.sent, x.received = a.sendTo(t, b, headerSize)[0], true, i, i
			x.from.Notify(func() { x.writes = true })
			x.to.Notify(func() { x.reads = i > 0 })
		}
		transfers[1].to.Widen()
		buf := make([]byte, 1<<17)
		for busy := true; busy; {
			a.sendTo(t, b, 1+rng.IntN(1<<rng.IntN(22)))
			b.sendTo(t, a, 1+rng.IntN(100))
			busy = a.due || b.due
			for i := range transfers {
				x := &transfers[i]
				if size := min(1+rng.IntN(1<<rng.IntN(19)), len(text)-x.sent); x.writes && size > 0 {
					n, err := x.from.Write(text[x.sent:][:size])
					require.NoError(t, err)
					x.sent, x.writes, busy = x.sent+n, n == size, true
				}
				if size := 1 + rng.IntN(len(buf)); x.reads {
					n, _ := x.to.Read(buf[:size])
					require.True(t, bytes.Equal(text[x.received:][:n], buf[:n]))
					x.received, x.reads, busy = x.received+n, n == size, true
				}
			}
		}
		require.Equal(t, reactor.Window, transfers[0].sent)
		for _, x := range transfers[1:] {
			require.Equal(t, len(text), x.received, "seed %d", seed)
		}
	}
}

func TestOnlyAClosedChannelEndsWithEOF(t *testing.T) {
	a, b := newSides()
	closed, _ := a.Open()
	broken, _ := a.Open()
	broken.Abandon()
	peers := a.sendTo(t, b, 100)
	require.True(t, peers[1].Abandoned() && !peers[0].Abandoned())
	_, _ = peers[0].Write([]byte("last"))
	peers[0].Close()
	b.sendTo(t, a, 100)
	a.Break(io.EOF)
	rest, err := io.ReadAll(closed)
	require.NoError(t, err)
	require.Equal(t, "last", string(rest))
	require.ErrorIs(t, broken.Err(), errClosed)
	_, err = a.Open()
	require.ErrorIs(t, err, errClosed)
}

func TestPeerCannotTakeUnboundedMemory(t *testing.T) {
	const open, ping = "\x00\x00\x00\x01\x02\x00\x00\x00", "\x00\x00\x00\x00\x06\x00\x00\x00"
	_, err := Accepted(func() {}).Receive(append([]byte(open+"\x00\x00\x00\x01\x01\xff\xff\xff"), make([]byte, reactor.Window+1)...))
	require.ErrorIs(t, err, errProtocol)
	_, err = Dialed(func() {}).Receive([]byte(open))
	require.ErrorIs(t, err, errProtocol)
	l := Accepted(func() {})
	l.out.Add(make([]byte, maxBacklog))
	_, err = l.Receive([]byte(ping))
	require.ErrorIs(t, err, errBacklog)
}

// FuzzReceive requires that the result does not depend on the pieces in which the bytes arrive.
func FuzzReceive(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x01\x02\x00\x00\x00\x00\x00\x00\x01\x01\x00\x00\x02ab\x00\x00\x00\x01\x05\x00\x00\x00"), uint8(2))
	f.Add([]byte("*1\r\n$4\r\nPING\r\n"), uint8(0))
	f.Fuzz(func(t *testing.T, input []byte, size uint8) {
		receive := func(size int) (contents []string) {
			l, all := Accepted(func() {}), []*Channel{}
			for rest := input; len(rest) > 0; rest = rest[min(size, len(rest)):] {
				opened, err := l.Receive(rest[:min(size, len(rest))])
				if all = append(all, opened...); err != nil {
					return []string{"failed", err.Error()}
				}
			}
			for _, c := range all {
				contents = append(contents, string(c.in.Bytes()))
			}
			return contents
		}
		require.Equal(t, receive(len(input)), receive(int(size)+1))
	})
}
