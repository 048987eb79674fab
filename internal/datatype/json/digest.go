package json

import (
	"encoding/binary"
	"math"

	"github.com/zeebo/xxh3"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/json/document"
)

func digest(out datatype.Digest, v datatype.Value) {
	d := document.Read(v)
	if _, ok := out.(interface{ AcrossServers() }); ok {
		sum := hashContent(d, d.Root).Bytes()
		out.Mix(sum[:])
		return
	}
	// Where the pieces end depends only on the text.
	printPieces(d, func(text []byte) bool { out.Mix(text); return true })
}

// hashContent leaves out what differs between servers after the same commands: the order of members, and the
// digits with which a packed array of floats is printed.
func hashContent(d *document.Doc, v document.Value) (sum xxh3.Uint128) {
	switch v.Kind() {
	case document.Object:
		d.EachMember(v, func(name []byte, m document.Value) bool {
			member := hashPair(xxh3.Hash128(name), hashContent(d, m))
			sum.Hi += member.Hi
			sum.Lo += member.Lo
			return true
		})
	case document.Array:
		if floats, ok := floatsOf(d, v); ok {
			format := document.Narrowest(floats)
			for _, f := range floats {
				sum = hashPair(sum, xxh3.Uint128{Lo: math.Float64bits(format.Shorten(f))})
			}
			break
		}
		d.EachElement(v, 0, func(e document.Value) bool {
			sum = hashPair(sum, hashContent(d, e))
			return true
		})
	default:
		sum = xxh3.Hash128(d.Text(v))
	}
	sum.Hi += uint64(v.Kind()) + 1
	return sum
}

func hashPair(a, b xxh3.Uint128) xxh3.Uint128 {
	var pair [32]byte
	binary.LittleEndian.PutUint64(pair[0:], a.Hi)
	binary.LittleEndian.PutUint64(pair[8:], a.Lo)
	binary.LittleEndian.PutUint64(pair[16:], b.Hi)
	binary.LittleEndian.PutUint64(pair[24:], b.Lo)
	return xxh3.Hash128(pair[:])
}

// floatsOf returns the elements of an array, if all are floats.
func floatsOf(d *document.Doc, array document.Value) (floats []float64, ok bool) {
	ok = d.EachElement(array, 0, func(e document.Value) bool {
		if e.Kind() != document.Float {
			return false
		}
		floats = append(floats, e.Float())
		return true
	})
	return floats, ok
}
