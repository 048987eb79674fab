package replication

import (
	"bytes"
	"sync"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAppendWritesOneCacheLine(t *testing.T) {
	if unsafe.Sizeof(uintptr(0)) != 8 {
		t.Skip("the layout is for 64-bit systems")
	}
	var s Stream
	require.EqualValues(t, 64, unsafe.Offsetof(s.mu))
	require.EqualValues(t, 128, unsafe.Offsetof(s.room)+unsafe.Sizeof(s.room))
	require.Zero(t, unsafe.Sizeof(s)%64, "the size determines the alignment")
}

func waitingCursor(t *testing.T, s *Stream) *Cursor {
	c, ok := s.CursorAt(s.Offset())
	require.True(t, ok)
	t.Cleanup(c.Close)
	require.Nil(t, c.Next())
	return c
}

func TestWakingAndAccountingTakeNoLock(t *testing.T) {
	s := NewStream()
	c := waitingCursor(t, s)
	s.Append(-1, -1, []byte("a"))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Wake()
	require.Len(t, c.Ready(), 1)
	s.Hurry()
	require.False(t, s.HasBacklog())
	require.EqualValues(t, blockCost, s.Bytes())
}

func TestWakeBehindLeavesLaterBytesToTheirWriter(t *testing.T) {
	s := NewStream()
	c := waitingCursor(t, s)
	first := s.Append(-1, -1, []byte("a"))
	c.Advance(len(c.Peek()))
	second := s.Append(-1, -1, []byte("b"))
	s.WakeBehind(first)
	require.Empty(t, c.Ready())
	s.WakeBehind(second)
	require.Len(t, c.Ready(), 1)
}

// Each writer waits until the reader has its record, so a lost wake-up stops the test.
func TestParallelWritersLoseNoWakeUp(t *testing.T) {
	const writers, records, size = 4, 500, 777
	s := NewStream()
	c := waitingCursor(t, s)
	var read [writers]chan struct{}
	var done sync.WaitGroup
	for w := range writers {
		read[w] = make(chan struct{}, 1)
		done.Go(func() {
			for range records {
				end := s.Append(-1, -1, bytes.Repeat([]byte{byte(w)}, size))
				s.WakeBehind(end)
				if other, ok := s.CursorAt(end); ok { // changes the list that WakeBehind reads
					other.Close()
				}
				<-read[w]
			}
		})
	}
	var got []byte
	for c.Offset() < writers*records*size {
		b := c.Next()
		if b == nil {
			<-c.Ready()
		}
		c.Advance(len(b))
		for got = append(got, b...); len(got) >= size; got = got[size:] {
			assert.Equal(t, size, bytes.Count(got[:size], got[:1]))
			read[got[0]] <- struct{}{}
		}
	}
	done.Wait()
}
