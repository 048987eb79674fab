package primary

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func readNow(read func()) bool {
	read()
	return true
}

// all reads what the spool has, in pieces, as fast as go says.
func (r *spoolReader) all(pause func()) (got []byte, err error) {
	for {
		b, over, err := r.next(readNow)
		switch {
		case err != nil:
			return got, err
		case over:
			r.leave()
			return got, nil
		case len(b) == 0:
			<-r.ready
			continue
		}
		pause()
		n := 1 + rand.IntN(len(b))
		got = append(got, b[:n]...)
		r.advance(n)
	}
}

// The slow one gets its bytes from the file, and nobody waits for it.
func TestSpool(t *testing.T) {
	testrun.Tier2(t)
	p := newSpool(t.TempDir(), new(atomic.Int64))
	p.keep = 256 << 10
	fast, slow, gone := p.reader(), p.reader(), p.reader()
	want := make([]byte, 6<<20)
	for i := range want {
		want[i] = byte(i >> 8 * i)
	}
	go gone.leave()
	var results sync.WaitGroup
	var first, second []byte
	var firstErr, secondErr error
	stalled := make(chan struct{})
	results.Go(func() { first, firstErr = fast.all(func() {}); close(stalled) })
	results.Go(func() { second, secondErr = slow.all(func() { <-stalled }) })
	n, err := io.Copy(p, bytes.NewReader(want))
	require.NoError(t, err)
	require.EqualValues(t, len(want), n)
	p.finish(nil)
	results.Wait()
	require.NoError(t, firstErr)
	require.NoError(t, secondErr)
	require.True(t, bytes.Equal(want, first))
	require.True(t, bytes.Equal(want, second))
	require.Nil(t, p.file)
	require.Zero(t, p.used.Load())
}

func TestSpoolEnds(t *testing.T) {
	p := newSpool(t.TempDir(), new(atomic.Int64))
	r := p.reader()
	_, err := p.Write([]byte("abc"))
	require.NoError(t, err)
	broken := errors.New("broken")
	p.finish(broken)
	_, _, err = r.next(readNow)
	require.Equal(t, broken, err)
	r.leave()
	r.leave()
	_, err = p.Write([]byte("abc"))
	require.Equal(t, errNobodyReads, err)
}

// Without a file, the slow reader still gets everything, and memory stays within the bound.
func TestSpoolWithoutDisk(t *testing.T) {
	p := newSpool(t.TempDir()+"/missing", new(atomic.Int64))
	p.keep = 256 << 10
	fast, slow := p.reader(), p.reader()
	want := make([]byte, 2<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want)
	var results sync.WaitGroup
	full := make(chan struct{})
	fill := sync.OnceFunc(func() { close(full) })
	for r, pause := range map[*spoolReader]func(){
		slow: func() { <-full },
		fast: func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			assert.LessOrEqual(t, p.end-p.base, p.keep+spoolChunk)
			if p.end-p.base > p.keep {
				fill()
			}
		},
	} {
		results.Go(func() {
			got, err := r.all(pause)
			assert.NoError(t, err)
			assert.True(t, bytes.Equal(want, got))
		})
	}
	_, err := p.Write(want)
	require.NoError(t, err)
	p.finish(nil)
	results.Wait()
	require.Zero(t, p.used.Load())
}
