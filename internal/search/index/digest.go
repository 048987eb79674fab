package index

import (
	"encoding/binary"
	"math"

	"github.com/zeebo/xxh3"

	"clusternode/internal/search/schema"
)

// SetDigests hashes what the index stores of the document, in the same way in every process. The Digest
// of the document is the sum of a hash of its score and the digests of its values, so one value can be
// replaced without the others. An absent value that leaves no trace in the index has the digest 0.
func (d *Document) SetDigests(def *schema.Definition) {
	var scratch [256]byte
	d.Digest = xxh3.Hash(binary.LittleEndian.AppendUint64(scratch[:0], math.Float64bits(d.Score)))
	for i := range d.Values {
		field, v := &def.Fields[i], &d.Values[i]
		v.Digest = 0
		if !v.Present && !field.IndexMissing {
			continue
		}
		content := binary.AppendUvarint(scratch[:0], uint64(i))
		if v.Present {
			content = v.appendContent(content)
		}
		if field.Type == schema.Text {
			content = append(content, d.Language...)
		}
		v.Digest = xxh3.Hash(content)
		d.Digest += v.Digest
	}
}

// appendContent appends an unambiguous summary.
func (v *Value) appendContent(b []byte) []byte {
	word := binary.LittleEndian.AppendUint64
	b = word(b, uint64(len(v.Strings)+len(v.Numbers)+len(v.Points)+len(v.Vectors)))
	for _, s := range v.Strings {
		b = word(b, xxh3.Hash(s))
	}
	for _, n := range v.Numbers {
		b = word(b, math.Float64bits(n))
	}
	for _, p := range v.Points {
		b = word(word(b, math.Float64bits(p.Lon)), math.Float64bits(p.Lat))
	}
	for _, blob := range v.Vectors {
		b = word(b, xxh3.Hash(blob))
	}
	return b
}
