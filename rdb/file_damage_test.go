package rdb

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/object"
)

// smallWindow is the smallest window, so that it moves often.
const smallWindow = 1 << 10

// realFiles are the files of real servers, by name.
func realFiles(t testing.TB) map[string][]byte {
	paths, err := filepath.Glob("../testdata/rdb/*.rdb")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	files := map[string][]byte{}
	for _, path := range paths {
		b, err := os.ReadFile(path)
		require.NoError(t, err)
		files[filepath.Base(path)] = b
	}
	return files
}

// What is read does not depend on the pieces in which it comes, nor on whether
// the size is known.
func TestWindows(t *testing.T) {
	testrun.Tier2(t)
	sp := newSpace(t)
	for name, file := range realFiles(t) {
		if testing.Short() && name != "redis8.rdb" {
			continue
		}
		want, wantOthers, err := readFile(t, sp, NewFileReader(bytes.NewReader(file)))
		require.Equal(t, io.EOF, err, name)
		for _, in := range []io.Reader{bytes.NewReader(file), iotest.OneByteReader(bytes.NewReader(file)), iotest.HalfReader(bytes.NewReader(file)), iotest.DataErrReader(bytes.NewReader(file))} {
			for _, size := range []int64{-1, int64(len(file))} {
				r := newFileReader(in, smallWindow)
				r.SetSize(size)
				keys, others, err := readFile(t, sp, r)
				require.Equal(t, io.EOF, err, name)
				require.Equal(t, wantOthers, others)
				require.Equal(t, want, keys)
				require.EqualValues(t, len(file), r.Offset())
				in = bytes.NewReader(file)
			}
		}
		checkSkips(t, file, len(want))
	}
}

// damaged is a small file with values of all forms that are written.
func damaged(t testing.TB, sp *object.Space) []byte {
	var values []Value
	for _, g := range append(readGolden(t, "golden.txt"), readGolden(t, "old.txt")...) {
		if g.server != "redis7.0" && len(g.payload) < 80 {
			v, err := load(t, sp, g.payload, &defaults)
			require.NoError(t, err)
			values = append(values, v)
			t.Cleanup(func() { v.Free(sp) })
		}
	}
	return writeFile(t, sp, values, FileOptions{FieldTTLs: true, Compress: true, Checksum: true})
}

// Cutting a file anywhere is an error that says so and leaves nothing behind.
func TestTruncatedFiles(t *testing.T) {
	testrun.Tier2(t)
	sp := newSpace(t)
	file := damaged(t, sp)
	for n := range file {
		if testing.Short() && n%7 != 0 {
			continue
		}
		for _, size := range []int64{-1, int64(n), int64(len(file))} {
			r := newFileReader(bytes.NewReader(file[:n]), smallWindow)
			r.SetSize(size)
			_, _, err := readFile(t, sp, r)
			require.ErrorIs(t, err, io.ErrUnexpectedEOF, n)
			require.ErrorIs(t, err, ErrCorrupt, n)
			require.ErrorContains(t, err, "at byte ")
			require.LessOrEqual(t, r.Offset(), int64(n))
			_, again := r.Next()
			require.Equal(t, err, again, "it stays an error")
		}
	}
}

// Every changed bit is found, at the latest by the checksum, and leaves nothing
// behind. Only one that makes the version one without a checksum cannot be.
func TestFlippedBits(t *testing.T) {
	testrun.Tier2(t)
	sp := newSpace(t)
	file := damaged(t, sp)
	for i := range file {
		if testing.Short() && i%31 != 0 {
			continue
		}
		for bit := range 8 {
			bad := bytes.Clone(file)
			bad[i] ^= 1 << bit
			r := newFileReader(bytes.NewReader(bad), smallWindow)
			_, _, err := readFile(t, sp, r)
			if r.Version() > 0 && r.Version() < versionSum {
				require.Error(t, err)
				continue
			}
			require.ErrorIs(t, err, ErrCorrupt, "bit %d of byte %d", bit, i)
		}
	}
}

// Errors of what the bytes come from are passed on.
func TestSourceErrors(t *testing.T) {
	sp := newSpace(t)
	file := damaged(t, sp)
	broken := errors.New("cable pulled")
	for n := 0; n < len(file); n += 13 {
		_, _, err := readFile(t, sp, newFileReader(io.MultiReader(bytes.NewReader(file[:n]), iotest.ErrReader(broken)), smallWindow))
		require.ErrorIs(t, err, broken)
		require.NotErrorIs(t, err, ErrCorrupt)
		require.ErrorContains(t, err, "at byte ")
	}
	_, err := NewFileReader(stuck{}).Next()
	require.ErrorIs(t, err, io.ErrNoProgress)
}

// stuck is a reader that gives nothing.
type stuck struct{}

func (stuck) Read([]byte) (int, error) { return 0, nil }

// allocated is how many bytes f takes from the Go heap.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// A file that promises more than it has gets memory for what it has.
func TestPromises(t *testing.T) {
	sp := newSpace(t)
	huge := uint64(1) << 32
	tails := map[string]*hand{
		"aux":    newHand(11).op(opAux, huge),
		"string": newHand(11).key("k", 0).op(0x81).raw(0, 0, 0, 1, 0, 0, 0),
		"lzf":    newHand(11).key("k", 0, 0xc3).raw(0x80, 0xff, 0, 0, 0, 0x80, 0xff, 0, 0, 0),
	}
	for k := kindList; k <= kindPackTTL; k++ {
		h := newHand(11).key("k", byte(k))
		if k == kindHashTTL || k == kindPackTTL {
			h.raw(make([]byte, 8)...)
		}
		h.length(huge)
		tails[formNames[k]] = h
	}
	pending := newHand(11).key("k", byte(kindStream3), 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 'g', 0, 0, 0)
	pending.length(huge)
	tails["pending"] = pending
	for name, h := range tails {
		file := append(h.Buf, bytes.Repeat([]byte{1}, 100)...)
		for _, size := range []int64{-1, int64(len(file))} {
			var err error
			taken := allocated(func() {
				r := NewFileReader(bytes.NewReader(file))
				r.SetSize(size)
				_, _, err = readFile(t, sp, r)
			})
			require.ErrorIs(t, err, ErrCorrupt, name)
			require.Less(t, taken, uint64(8<<20), name)
		}
	}
}

func FuzzFile(f *testing.F) {
	sp := newSpace(f)
	for version := 1; version <= versionHashTTL; version++ {
		file, _ := oldFile(f, version)
		f.Add(file)
	}
	f.Add(damaged(f, sp))
	for _, name := range []string{"redis88", "redis88-unsupported", "valkey91"} {
		f.Add(sample(f, name))
	}
	for _, file := range realFiles(f) {
		f.Add(file[:min(len(file), 8000)])
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		open := func(size int64) *FileReader {
			r := newFileReader(bytes.NewReader(file), smallWindow)
			r.SetChecksum(false)
			r.SetSize(size)
			return r
		}
		keys, others, err := readFile(t, sp, open(-1))
		again, othersAgain, errAgain := readFile(t, sp, open(int64(len(file))))
		if err != io.EOF {
			require.ErrorIs(t, err, ErrCorrupt)
			require.ErrorIs(t, errAgain, ErrCorrupt)
			return
		}
		require.Equal(t, io.EOF, errAgain)
		require.Equal(t, keys, again)
		require.Equal(t, others, othersAgain)
		skipped := open(-1)
		for err = nil; err == nil; {
			_, err = skipped.Next()
		}
		require.Equal(t, io.EOF, err)
	})
}
