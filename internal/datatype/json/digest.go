package json

import (
	"crypto/sha256"
	"encoding/binary"
	"math"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/json/document"
)

func digest(out datatype.Digest, v datatype.Value) {
	d := document.Read(v)
	if _, ok := out.(interface{ AcrossServers() }); ok {
		digestContent(out, d, position{}, d.Root)
		return
	}
	// Where the pieces end depends only on the text.
	printPieces(d, func(text []byte) bool { out.Mix(text); return true })
}

// position is a hash of the path to a value.
type position [sha256.Size]byte

func (p position) child(step []byte) position { return sha256.Sum256(append(p[:], step...)) }

// digestContent leaves out what differs between servers after the same commands: the order of members, and the
// digits with which a packed array of floats is printed.
func digestContent(out datatype.Digest, d *document.Doc, at position, v document.Value) {
	content := []byte{byte(v.Kind())}
	switch v.Kind() {
	case document.Object:
		d.EachMember(v, func(name []byte, m document.Value) bool {
			digestContent(out, d, at.child(name), m)
			return true
		})
	case document.Array:
		if floats, ok := floatsOf(d, v); ok {
			format := document.Narrowest(floats)
			for _, f := range floats {
				content = binary.LittleEndian.AppendUint64(content, math.Float64bits(format.Shorten(f)))
			}
			break
		}
		var index uint64
		d.EachElement(v, 0, func(e document.Value) bool {
			digestContent(out, d, at.child(binary.AppendUvarint(nil, index)), e)
			index++
			return true
		})
	default:
		content = append(content, d.Text(v)...)
	}
	out.Add(at[:], content)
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
