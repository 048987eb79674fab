package replication

import (
	"bytes"
	"math/rand/v2"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// TestRun: wherever the stream is, a run comes into it as if it had been appended, but for a
// PING in front, and readers find every offset.
func TestRun(t *testing.T) {
	testrun.Tier2(t)
	rng := rand.New(rand.NewPCG(7, 8))
	some := func(n int) []byte {
		b := make([]byte, n)
		fill(rng, b)
		return b
	}
	pings := regexp.MustCompile(`\*2\r\n\$4\r\nPING\r\n\$\d+\r\n *\r\n`)
	for range 12 {
		s, twin := NewStream(), NewStream()
		s.Begin(100 << 20)
		twin.Begin(100 << 20)
		for range 4 {
			before, head, body, tail := some(rng.IntN(3*blockSize)), some(1+rng.IntN(100)), some(1+rng.IntN(3*blockSize)), some(rng.IntN(50))
			if rng.IntN(3) == 0 {
				head = append(bytes.Clone(multi), head...)
			}
			db := rng.IntN(2)
			s.Append(0, 0, before)
			twin.Append(0, 0, before)
			r := s.NewRun()
			for rest := body; len(rest) > 0; {
				n, err := r.Write(rest[:1+rng.IntN(len(rest))])
				require.NoError(t, err)
				rest = rest[n:]
			}
			offset := s.AppendRun(db, db, head, r, tail)
			require.Equal(t, s.Offset(), offset)
			r.Close() // the stream has it
			twin.Append(db, db, bytes.Join([][]byte{head, body, tail}, nil))
			require.Equal(t, twin.DB(), s.DB())
		}
		c, ok := s.CursorAt(0)
		require.True(t, ok)
		all := drain(c)
		require.EqualValues(t, s.Offset(), len(all))
		want, _ := twin.CursorAt(0)
		require.True(t, bytes.Equal(drain(want), pings.ReplaceAll(all, nil)))
		for range 10 {
			at := rng.Int64N(s.Offset() + 1)
			c, ok := s.CursorAt(at)
			require.True(t, ok)
			require.True(t, bytes.Equal(all[at:], drain(c)))
			c.Close()
		}
	}
}

// TestRunThatNobodyWants: its memory is free.
func TestRunThatNobodyWants(t *testing.T) {
	s := NewStream()
	r := s.NewRun()
	_, _ = r.Write(make([]byte, 3*blockSize))
	require.EqualValues(t, 3*blockCost, s.Bytes())
	require.Zero(t, s.AppendRun(0, 0, []byte("head"), r, nil))
	r.Close()
	require.Zero(t, s.Bytes())
}

func TestPing(t *testing.T) {
	testrun.Tier2(t)
	for n := range 2000 {
		require.Zero(t, (len(ping(n))-n)%blockSize)
		require.Regexp(t, `^(|\*2\r\n\$4\r\nPING\r\n\$\d+\r\n *\r\n)$`, string(ping(n)))
	}
}

func TestMoveKeepsALargeTransactionIntact(t *testing.T) {
	testrun.Tier2(t)
	s := NewStream()
	c, _ := s.CursorAt(0)
	defer c.Close()
	body := bytes.Repeat([]byte("0123456"), longAppend/7+1)
	end := s.Move(3, 4, append(bytes.Clone(multi), body...))
	got := make([]byte, 0, end)
	for b := c.Peek(); b != nil; b = c.Peek() {
		got = append(got, b...)
		c.Advance(len(b))
	}
	padding, ok := bytes.CutSuffix(got, append(AppendSelect(bytes.Clone(multi), 3), body...))
	require.True(t, ok)
	require.Equal(t, ping(len(padding)), padding)
	require.Equal(t, 4, s.DB())
}
