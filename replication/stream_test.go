package replication

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// drain takes all that the cursor has now.
func drain(c *Cursor) []byte {
	var out []byte
	for b := c.Next(); b != nil; b = c.Next() {
		out = append(out, b...)
		c.Advance(len(b))
	}
	return out
}

func TestStreamSelectsDatabases(t *testing.T) {
	s := NewStream()
	require.False(t, s.Active())
	require.EqualValues(t, 0, s.Append(3, 3, []byte("nobody")))
	s.Begin(1 << 20)
	require.True(t, s.Active())
	c, ok := s.CursorAt(0)
	require.True(t, ok)
	s.Append(0, 0, []byte("a"))
	s.Append(0, 12, []byte("b"))
	s.Append(-1, -1, []byte("ping"))
	s.Append(12, 12, []byte("c"))
	s.MarkSelect()
	s.Append(-1, -1, []byte("ping"))
	require.Equal(t, 12, s.DB())
	s.Append(12, 12, []byte("d"))
	s.Append(12, 12, []byte("e"))
	s.SetDB(5)
	s.Append(5, 5, []byte("f"))
	require.Equal(t, "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\nabpingcping*2\r\n$6\r\nSELECT\r\n$2\r\n12\r\ndef", string(drain(c)))
	require.EqualValues(t, 0, c.Lag())
	require.Equal(t, s.Offset(), c.offset.Load())
	s.AppendRaw([]byte("f"))
	require.Equal(t, -1, s.DB())
	require.EqualValues(t, 1, c.Lag())
}

func TestStreamCountsRawBytesThatNobodyWants(t *testing.T) {
	s := NewStream()
	s.Reset(100)
	require.EqualValues(t, 103, s.AppendRaw([]byte("abc")))
	require.EqualValues(t, 0, s.Bytes())
	c, ok := s.CursorAt(103)
	require.True(t, ok, "the end needs no backlog")
	require.True(t, s.Active())
	s.AppendRaw([]byte("de"))
	require.Equal(t, "de", string(drain(c)))
	_, ok = s.CursorAt(103)
	require.False(t, ok)
	c.Close()
	c.Close()
	require.False(t, s.Active())
	require.EqualValues(t, 0, s.Bytes())
}

func TestBacklogKeepsItsSize(t *testing.T) {
	s := NewStream()
	s.Reset(7)
	s.Begin(3 * blockSize)
	require.Equal(t, Backlog{On: true, Size: 3 * blockSize, First: 8}, s.Backlog())
	line := bytes.Repeat([]byte("x"), 1000)
	for range 1000 {
		s.Append(-1, -1, line)
		b := s.Backlog()
		require.Equal(t, s.Offset(), b.First+b.HistLen-1)
		require.GreaterOrEqual(t, b.HistLen, min(b.Size, s.Offset()-7))
		require.Less(t, b.HistLen, b.Size+2*blockSize)
	}
	s.SetSize(100)
	b := s.Backlog()
	require.LessOrEqual(t, b.HistLen, int64(blockSize+100))
	_, ok := s.CursorAt(b.First - 2)
	require.False(t, ok)
	old, ok := s.CursorAt(b.First - 1)
	require.True(t, ok)
	_, ok = s.CursorAt(s.Offset() + 1)
	require.False(t, ok)
	// A replica that lags keeps the backlog longer.
	s.Append(-1, -1, make([]byte, 10*blockSize))
	require.Equal(t, b.First, s.Backlog().First)
	require.EqualValues(t, b.HistLen+10*blockSize, old.Lag())
	old.Close()
	require.Less(t, s.Backlog().HistLen, int64(2*blockSize))
	s.End()
	require.Equal(t, Backlog{Size: 100}, s.Backlog())
	require.False(t, s.Active())
	require.EqualValues(t, 0, s.Bytes())
}

func TestCursorSleepsAndWakes(t *testing.T) {
	s := NewStream()
	c, _ := s.CursorAt(0)
	require.Nil(t, c.Next())
	s.Wake()
	require.Empty(t, c.Ready(), "there is nothing new")
	s.Append(-1, -1, []byte("x"))
	s.Wake()
	<-c.Ready()
	require.Equal(t, "x", string(drain(c)))
	s.Reset(50)
	<-c.Ready()
	require.True(t, c.Lost())
	require.Nil(t, c.Next())
	c.Close()
	require.EqualValues(t, 0, s.Bytes())
	require.EqualValues(t, 0, s.sleepers.Load())
}

func TestHurryEndsRest(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2)) // a short rest keeps its processor
	for _, parked := range []bool{false, true} {
		s := NewStream()
		c, _ := s.CursorAt(0)
		s.Append(-1, -1, []byte("x"))
		s.Wake() // it does not sleep
		require.Empty(t, c.Ready())
		s.Hurry()
		<-c.Ready()
		c.Rest(time.Hour) // somebody has hurried before
		rawWaiting.Store(parked)
		rested := make(chan bool)
		var hurried atomic.Bool
		go func() {
			for !hurried.Load() { // a signal of the Go scheduler may end a rest, too
				c.Rest(time.Hour)
			}
			close(rested)
		}()
		poll.Until(t, func() bool { return c.pace.Load() == resting })
		hurried.Store(true)
		s.Hurry()
		<-rested
		require.Equal(t, "x", string(drain(c)))
		c.Rest(1) // nobody hurries
		require.Equal(t, calm, c.pace.Load())
		c.Close()
		require.EqualValues(t, 0, s.sleepers.Load())
		require.Equal(t, parked, rawWaiting.Swap(false))
	}
}

func TestSetOffsetMovesEverything(t *testing.T) {
	s := NewStream()
	s.Begin(100)
	s.Append(-1, -1, []byte("abcdef"))
	c, ok := s.CursorAt(2)
	require.True(t, ok)
	s.SetOffset(1006)
	require.Equal(t, Backlog{On: true, Size: 100, First: 1001, HistLen: 6}, s.Backlog())
	require.EqualValues(t, 1002, c.offset.Load())
	require.Equal(t, "cdef", string(drain(c)))
	d, ok := s.CursorAt(1004)
	require.True(t, ok)
	require.Equal(t, "ef", string(drain(d)))
}

// TestResetSparesWhatIsBeingRead takes the history away from a reader that holds
// bytes of it.
func TestResetSparesWhatIsBeingRead(t *testing.T) {
	s := NewStream()
	s.Begin(1 << 20)
	s.Append(-1, -1, []byte("old"))
	c, _ := s.CursorAt(0)
	b := c.Next()
	s.Reset(0)
	s.Append(-1, -1, []byte("new"))
	require.Equal(t, "old", string(b))
	c.Advance(3)
	require.Nil(t, c.Next())
	require.EqualValues(t, 2*blockCost, s.Bytes())
	c.Close()
	require.EqualValues(t, blockCost, s.Bytes())
}

// fill makes bytes of which no piece looks like another.
func fill(r *rand.Rand, b []byte) {
	for i := 0; i < len(b); i += 8 {
		var word [8]byte
		binary.LittleEndian.PutUint64(word[:], r.Uint64())
		copy(b[i:], word[:])
	}
}

// TestStreamTwin compares with a byte slice that keeps everything.
func TestStreamTwin(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(4) {
		r := rand.New(rand.NewPCG(seed, 1))
		s := NewStream()
		s.Begin(1)
		type reader struct {
			c *Cursor
			n int64 // what it has, as an index of all
		}
		var all []byte
		shift := int64(0) // offset of all[0] - 1
		var readers []*reader
		for range 1000 {
			switch op := r.IntN(100); {
			case op < 50:
				b := make([]byte, r.IntN(1+r.IntN(20000)))
				fill(r, b)
				all = append(all, b...)
				require.Equal(t, shift+int64(len(all)), s.Append(-1, -1, b))
			case op < 60:
				s.SetSize(int64(r.IntN(1 << 20)))
			case op < 70:
				bl := s.Backlog()
				at := bl.First - 3 + r.Int64N(bl.HistLen+6)
				c, ok := s.CursorAt(at)
				require.Equal(t, at >= bl.First-1 && at <= s.Offset(), ok)
				if ok {
					readers = append(readers, &reader{c, at - shift})
				}
			case op < 72:
				move := r.Int64N(1000)
				shift += move
				s.SetOffset(s.Offset() + move)
			case len(readers) == 0:
			case op < 80:
				i := r.IntN(len(readers))
				readers[i].c.Close()
				readers = append(readers[:i], readers[i+1:]...)
			default:
				rd := readers[r.IntN(len(readers))]
				b := rd.c.Next()
				if b == nil {
					require.EqualValues(t, len(all), rd.n)
					break
				}
				n := r.IntN(len(b) + 1)
				require.True(t, bytes.Equal(b[:n], all[rd.n:rd.n+int64(n)]))
				rd.c.Advance(n)
				rd.n += int64(n)
				require.EqualValues(t, int64(len(all))-rd.n, rd.c.Lag())
			}
			bl := s.Backlog()
			require.GreaterOrEqual(t, bl.HistLen, min(bl.Size, s.Offset()-bl.First+1))
		}
		for _, rd := range readers {
			require.True(t, bytes.Equal(drain(rd.c), all[rd.n:]))
			rd.c.Close()
		}
		s.End()
		require.EqualValues(t, 0, s.Bytes())
		require.EqualValues(t, 0, s.sleepers.Load())
	}
}

// TestStreamConcurrently has writers, readers and a changing backlog at once: each
// reader sees every writer's numbers in order.
func TestStreamConcurrently(t *testing.T) {
	const writers, lines, readers = 4, 3000, 3
	s := NewStream()
	s.Begin(blockSize)
	start, _ := s.CursorAt(0)
	var work, reading sync.WaitGroup
	read := func(c *Cursor) {
		defer reading.Done()
		defer c.Close()
		next := make([]int, writers)
		var line []byte
		for done := 0; done < writers; {
			b := c.Next()
			if b == nil {
				<-c.Ready()
				continue
			}
			for _, x := range b {
				if line = append(line, x); x != '\n' {
					continue
				}
				var w, n int
				if _, err := fmt.Sscanf(string(line), "%d %d", &w, &n); err != nil || n != next[w] {
					t.Errorf("got %q, want number %d", line, next[w])
					return
				}
				line = line[:0]
				if next[w]++; n == lines-1 {
					done++
				}
			}
			c.Advance(len(b))
		}
	}
	reading.Add(readers)
	go read(start)
	for range readers - 1 {
		c, _ := s.CursorAt(0)
		go read(c)
	}
	for w := range writers {
		work.Add(1)
		go func() {
			defer work.Done()
			for n := range lines {
				s.Append(-1, -1, fmt.Appendf(nil, "%d %d %0*d\n", w, n, n%200, 0))
				if n%3 == 0 || n == lines-1 {
					s.Wake()
				}
				if n%100 == 0 {
					s.SetSize(int64(n * 100))
				}
			}
		}()
	}
	work.Wait()
	reading.Wait()
	require.EqualValues(t, 0, s.sleepers.Load())
	s.End()
	require.EqualValues(t, 0, s.Bytes())
}

func TestAppendAllocatesNothing(t *testing.T) {
	s := NewStream()
	s.Begin(4 * blockSize)
	line := bytes.Repeat([]byte("x"), 100)
	db := 0
	add := func() {
		db ^= 1
		s.Append(db, db, line)
		s.Wake()
	}
	for range 10000 {
		add()
	}
	require.EqualValues(t, 0, testing.AllocsPerRun(10000, add))
}

func BenchmarkAppend(b *testing.B) {
	s := NewStream()
	s.Begin(defaultBacklog)
	line := bytes.Repeat([]byte("x"), 110)
	b.ReportAllocs()
	b.SetBytes(int64(len(line)))
	for b.Loop() {
		s.Append(0, 0, line)
	}
}

func BenchmarkAppendTwoCursors(b *testing.B) {
	s := NewStream()
	s.Begin(defaultBacklog)
	line := bytes.Repeat([]byte("x"), 110)
	stop := make(chan struct{})
	var wg sync.WaitGroup
	for range 2 {
		c, _ := s.CursorAt(s.Offset())
		wg.Add(1)
		go func() {
			defer wg.Done()
			defer c.Close()
			for {
				if p := c.Next(); p != nil {
					c.Advance(len(p))
					continue
				}
				select {
				case <-c.Ready():
				case <-stop:
					return
				}
			}
		}()
	}
	b.ReportAllocs()
	b.SetBytes(int64(len(line)))
	n := 0
	for b.Loop() {
		s.Append(0, 0, line)
		if n++; n%32 == 0 {
			s.Wake()
		}
	}
	close(stop)
	wg.Wait()
}

// TestCursorParts: a reader gets what there was when it lost its place, or less, and nothing that came later.
func TestCursorParts(t *testing.T) {
	s := NewStream()
	c, _ := s.CursorAt(0)
	s.Append(-1, -1, []byte("old"))
	require.Equal(t, "old", string(c.Next()))
	c.Part()
	s.Append(-1, -1, []byte("new"))
	require.Nil(t, c.Next())
	require.True(t, c.Lost())
	<-c.Ready()
	c.Close()
}

func TestDetachedCursorKeepsOneBlock(t *testing.T) {
	s := NewStream()
	s.Begin(blockSize)
	hung, _ := s.CursorAt(0)
	other, _ := s.CursorAt(0)
	s.Append(-1, -1, []byte("old"))
	held := hung.Next()
	grow := func() {
		for range 100 {
			s.Append(-1, -1, make([]byte, blockSize))
		}
	}
	grow()
	hung.Detach()
	hung.Detach()
	require.True(t, hung.Lost())
	require.Greater(t, s.Bytes(), int64(100*blockSize), "the other reader keeps its place")
	other.Close()
	grow()
	require.Less(t, s.Bytes(), int64(5*blockSize))
	require.Equal(t, "old", string(held))
	hung.Close()
	hung.Detach()
	s.End()
	require.Zero(t, s.Bytes())
}

func TestSpareBlocksStayWhileTheyAreReused(t *testing.T) {
	s, now := NewStream(), time.Now()
	s.Begin(blockSize)
	defer s.End()
	for range 3 {
		s.mu.Lock()
		var burst []*block
		for range 4 * spareBlocks {
			burst = append(burst, s.newBlock())
		}
		for _, b := range burst {
			s.freeBlock(b)
		}
		s.unlock()
		now = now.Add(time.Second)
		s.ReleaseSpare(now)
		require.Len(t, s.spare, len(burst))
	}
	s.ReleaseSpare(now.Add(time.Second))
	require.Len(t, s.spare, spareBlocks)
}
