package bitmap

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/bitvec"
	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testrun"
)

func bitAt(p []byte, i int64) byte { return p[i/8] >> (7 - i%8) & 1 }

// randomBits has long runs of equal bits, so that words are skipped.
func randomBits(r *rand.Rand, n int) []byte {
	p := make([]byte, n)
	for i := range p {
		switch r.IntN(8) {
		case 0:
			p[i] = byte(r.IntN(256))
		case 1:
			p[i] = 0xff
		}
	}
	if r.IntN(2) == 0 {
		bitvec.Not(p, p)
	}
	return p
}

func TestBitsAgainstTwin(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 20_000 {
		p := randomBits(r, 1+r.IntN(100))
		first := int64(r.IntN(len(p) * 8))
		limit := first + 1 + int64(r.IntN(len(p)*8-int(first)))
		ones := int64(0)
		at := [2]int64{limit, limit}
		for i := limit - 1; i >= first; i-- {
			b := bitAt(p, i)
			ones += int64(b)
			at[b] = i
		}
		require.Equal(t, ones, countBits(p, first, limit), "%x %d %d", p, first, limit)
		require.Equal(t, at[0], findBit(p, 0, first, limit), "%x %d %d", p, first, limit)
		require.Equal(t, at[1], findBit(p, 1, first, limit), "%x %d %d", p, first, limit)
	}
}

func TestBitOperationsAgainstTwin(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	at := func(p []byte, i int) byte {
		if i < len(p) {
			return p[i]
		}
		return 0
	}
	for round := range 1000 {
		size := r.IntN(200)
		if round%100 == 0 {
			size = 20_000
		}
		a, b, c := randomBits(r, r.IntN(size+1)), randomBits(r, r.IntN(size+1)), randomBits(r, r.IntN(size+1))
		for name, op := range map[string]struct {
			fold bitOperation
			want func(a, b, c byte) byte
		}{
			"and":  {andBits, func(a, b, c byte) byte { return a & b & c }},
			"or":   {orBits, func(a, b, c byte) byte { return a | b | c }},
			"xor":  {xorBits, func(a, b, c byte) byte { return a ^ b ^ c }},
			"diff": {clearBits, func(a, b, c byte) byte { return a &^ b &^ c }},
			"one":  {exactlyOne(size), func(a, b, c byte) byte { return (a ^ b ^ c) &^ (a & b & c) }},
		} {
			want := make([]byte, size)
			for i := range want {
				want[i] = op.want(at(a, i), at(b, i), at(c, i))
			}
			got := bytes.Repeat([]byte{0xa5}, size) // a reused buffer
			op.fold(got, a, b)
			op.fold(got, got, c)
			require.Equal(t, want, got, name)
		}
	}
}

// TestLongBitop: results that are computed in the target's entry equal those of short values,
// also when the target is a source.
func TestLongBitop(t *testing.T) {
	testrun.Tier2(t)
	n := commandtest.NewNode(t)
	r := rand.New(rand.NewPCG(7, 8))
	const repeat = core.MaxScratch/16 + 1
	stretch := func(s string) string {
		var out []byte
		for i := range len(s) {
			out = append(out, bytes.Repeat([]byte{s[i]}, repeat)...)
		}
		return string(out)
	}
	names := []string{"a", "b", "c", "missing"}
	for range 200 {
		for _, name := range names[:3] {
			v := string(randomBits(r, []int{3, 16, 20, 20}[r.IntN(4)]))
			n.Do("SET", "{k}short"+name, v, "EX", "1000")
			n.Do("SET", "{k}long"+name, stretch(v), "EX", "1000")
		}
		n.Do("DEL", "{k}shortmissing", "{k}longmissing")
		op := bitOperators[r.IntN(len(bitOperators))].name
		short, long := []string{"BITOP", op}, []string{"BITOP", op}
		for range 2 + r.IntN(3) {
			name := names[r.IntN(len(names))]
			short, long = append(short, "{k}short"+name), append(long, "{k}long"+name)
		}
		require.Equal(t, n.Do(short...).IsError(), n.Do(long...).IsError())
		for _, name := range names {
			require.True(t, stretch(n.Do("GET", "{k}short"+name).Str) == n.Do("GET", "{k}long"+name).Str, "%s after %q", name, long)
			require.Equal(t, n.Do("TTL", "{k}short"+name), n.Do("TTL", "{k}long"+name))
		}
	}
}
