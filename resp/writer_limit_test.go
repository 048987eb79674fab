package resp

import (
	"math/big"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

type fixedLimit int

func (l fixedLimit) MaxOutput(int) int { return int(l) }

func TestLimitBoundsEveryKindOfElement(t *testing.T) {
	testrun.Tier2(t)
	const limit = Unlimited + 100_000
	text := strings.Repeat("x", 200)
	for name, write := range map[string]func(w *Writer){
		"OK": (*Writer).OK, "Null": (*Writer).Null, "NullArray": (*Writer).NullArray,
		"SimpleString": func(w *Writer) { w.SimpleString(text) },
		"Error":        func(w *Writer) { w.Error(text) },
		"Int":          func(w *Writer) { w.Int(-1 << 63) },
		"Bulk":         func(w *Writer) { w.Bulk([]byte(text)) },
		"BulkString":   func(w *Writer) { w.BulkString(text) },
		"Array":        func(w *Writer) { w.Array(1) },
		"Map":          func(w *Writer) { w.Map(1) },
		"Bool":         func(w *Writer) { w.Bool(true) },
		"Double":       func(w *Writer) { w.Double(0.25) },
		"BigNumber":    func(w *Writer) { w.BigNumber(big.NewInt(1 << 62)) },
		"Verbatim":     func(w *Writer) { w.Verbatim("txt", text) },
		"Raw":          func(w *Writer) { w.Raw([]byte(text)) },
		"Insert":       func(w *Writer) { w.Insert(len(w.Buf), []byte(text)) },
		"WrapText": func(w *Writer) {
			at := len(w.Buf)
			w.Buf = append(w.Buf, text...)
			w.WrapText(at, true)
		},
	} {
		w := Writer{Proto: 3, Limit: fixedLimit(limit)}
		write(&w)
		one, n := string(w.Buf), 0
		for ; w.Dropped == 0 && len(w.Buf) < 2*limit; n++ {
			write(&w)
		}
		require.Less(t, len(w.Buf), limit*5/4, name)
		require.Greater(t, len(w.Buf)+len(one), limit, name)
		require.True(t, string(w.Buf) == strings.Repeat(one, n), name)
	}
}
