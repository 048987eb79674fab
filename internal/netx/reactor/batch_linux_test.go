package reactor

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/internal/testing/testrun"
)

func withBothBatchers(t *testing.T, f func(t *testing.T, b *Batcher)) {
	t.Run("system calls", func(t *testing.T) { f(t, new(Batcher)) })
	t.Run("io_uring", func(t *testing.T) { f(t, ringBatcher(t)) })
}

func ringBatcher(t *testing.T) *Batcher {
	if MayHaveSeccompFilter() {
		t.Skip("a seccomp filter may forbid io_uring")
	}
	b := new(Batcher)
	if err := b.UseRing(); err != nil {
		t.Skip(err)
	}
	t.Cleanup(b.Close)
	return b
}

func connectedSockets(t *testing.T) [2]int {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	require.NoError(t, err)
	t.Cleanup(func() { unix.Close(fds[0]); unix.Close(fds[1]) })
	require.NoError(t, unix.SetsockoptInt(fds[0], unix.SOL_SOCKET, unix.SO_SNDBUF, 4096))
	return fds
}

func TestRingLayouts(t *testing.T) {
	require.EqualValues(t, 120, unsafe.Sizeof(ringParams{}))
	require.EqualValues(t, 64, unsafe.Sizeof(submission{}))
	require.EqualValues(t, 16, unsafe.Sizeof(completion{}))
}

// Each socket delivers exactly the bytes that were reported as written, also when it is full or empty.
func TestBatchesKeepEachStream(t *testing.T) {
	testrun.Tier2(t)
	withBothBatchers(t, func(t *testing.T, b *Batcher) {
		rng, source := rand.New(rand.NewPCG(1, 2)), make([]byte, 16<<10)
		_, _ = rand.NewChaCha8([32]byte{}).Read(source)
		var pairs [MaxBatch + 3][2]int
		var inFlight [len(pairs)]bytes.Buffer
		for i := range pairs {
			pairs[i] = connectedSockets(t)
		}
		full, partial := 0, 0
		for range 300 {
			chosen, side := rng.Perm(len(pairs))[:rng.IntN(len(pairs)+1)], rng.IntN(2)
			var ts []Transfer
			for _, i := range chosen {
				ts = append(ts, Transfer{FD: pairs[i][side], Buf: bytes.Clone(source[rng.IntN(len(source)):]), N: -1})
			}
			if side == 1 {
				b.Read(ts)
				for j, tr := range ts {
					require.True(t, bytes.Equal(inFlight[chosen[j]].Next(len(tr.Buf)), tr.Buf[:tr.N]))
				}
				continue
			}
			b.Write(ts)
			for j, tr := range ts {
				inFlight[chosen[j]].Write(tr.Buf[:tr.N])
				if tr.N == 0 {
					full++
				} else if tr.N < len(tr.Buf) {
					partial++
				}
			}
		}
		require.Positive(t, full)
		require.Positive(t, partial)
	})
}

func TestFailedTransfersDoNotAffectOthers(t *testing.T) {
	withBothBatchers(t, func(t *testing.T, b *Batcher) {
		first, ended, last := connectedSockets(t), connectedSockets(t), connectedSockets(t)
		require.NoError(t, unix.Shutdown(ended[0], unix.SHUT_RDWR))
		for side, run := range []func([]Transfer){b.Write, b.Read} {
			var ts []Transfer
			for _, fd := range []int{first[side], ended[side], -1, last[side]} {
				ts = append(ts, Transfer{FD: fd, Buf: []byte("abc")})
			}
			run(ts)
			require.Equal(t, []int{3, 0, 0, 3}, []int{ts[0].N, ts[1].N, ts[2].N, ts[3].N})
		}
	})
}

// What the kernel did not take is done by system calls, and is not submitted with a later batch.
func TestRefusedSubmissionsRunOnce(t *testing.T) {
	b, pair := ringBatcher(t), connectedSockets(t)
	batch := func(text string) (ts []Transfer) {
		for i := range text {
			ts = append(ts, Transfer{FD: pair[0], Buf: []byte{text[i]}})
		}
		return ts
	}
	fd := b.ring.fd
	b.ring.fd = -1
	b.Write(batch("abc"))
	b.ring.fd = fd
	const unknownOp = 255 // fails, and stops the submission
	b.run(batch("-de"), unknownOp, unix.SYS_SENDTO, unix.MSG_DONTWAIT)
	b.Write(batch("fgh"))
	got := make([]byte, 100)
	n, err := unix.Read(pair[1], got)
	require.NoError(t, err)
	require.Equal(t, "abcdefgh", string(got[:n]))
}
