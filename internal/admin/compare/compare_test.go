package compare

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/resp"
)

func TestCompareTTLTolerance(t *testing.T) {
	for _, c := range []struct {
		source, target int64
		tolerance      time.Duration
		want           DifferenceKind
	}{
		{5000, 5000, 0, ""}, {5000, 5001, 0, DiffersTTL}, {5000, 6000, time.Second, ""}, {6001, 5000, time.Second, DiffersTTL},
		{-1, -1, 0, ""}, {-1, 5, time.Hour, DiffersTTL},
	} {
		pair := summaryPair{keySummary{typ: "string", expireAt: c.source}, keySummary{typ: "string", expireAt: c.target}}
		kind, _ := pair.differs(c.tolerance)
		require.Equal(t, c.want, kind, c)
	}
}

// repeatedByte is an endless input.
type repeatedByte byte

func (r repeatedByte) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = byte(r)
	}
	return len(p), nil
}

func TestHashingReaderDoesNotHoldLongStrings(t *testing.T) {
	testrun.Tier2(t)
	const size = 32 << 20
	read := func(last string) resp.Value {
		in := io.MultiReader(strings.NewReader("*1\r\n$33554432\r\n"), io.LimitReader(repeatedByte('x'), size-1), strings.NewReader(last+"\r\n"))
		v, err := (&hashingReader{in: bufio.NewReader(in)}).read(0, 0)
		require.NoError(t, err)
		return v
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	first := read("a")
	runtime.ReadMemStats(&after)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(size/2))
	require.NotEqual(t, first, read("b"))
}

// FuzzHashingReader requires the same result as resp.ReadValue when all strings are kept.
func FuzzHashingReader(f *testing.F) {
	for _, seed := range []string{"+OK\r\n", "$-1\r\n", "*2\r\n$1\r\n0\r\n*2\r\n$1\r\nf\r\n:1\r\n", "$5\r\nab", "*-2\r\n", "%1\r\n", wireBulk(strings.Repeat("x", 200))} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		got, err := (&hashingReader{in: bufio.NewReader(bytes.NewReader(input)), keep: keepAll}).read(0, 0)
		_, hashedErr := (&hashingReader{in: bufio.NewReader(bytes.NewReader(input))}).read(0, 0)
		require.Equal(t, err == nil, hashedErr == nil)
		if err == nil {
			want, err := resp.ReadValue(bufio.NewReader(bytes.NewReader(input)), resp.ReplyLimits{MaxBulk: len(input), MaxElems: len(input), MaxDepth: 64})
			require.NoError(t, err)
			require.Equal(t, want.String(), got.String())
		}
	})
}

func wireBulk(text string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text) }
