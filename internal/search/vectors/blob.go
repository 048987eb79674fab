package vectors

import (
	"encoding/binary"
	"fmt"
	"math"

	"clusternode/internal/encoding/vecmath"
	"clusternode/internal/search/schema"
)

// Check returns an error if a blob has the wrong size for a field, or an element that is NaN or infinite.
func Check(o schema.VectorOptions, blob []byte) error {
	if len(blob) != o.BlobSize() {
		return fmt.Errorf("vector blob size (%d) does not match the index's expected size (%d)", len(blob), o.BlobSize())
	}
	if i := firstNonFinite(o.Type, blob); i >= 0 {
		return fmt.Errorf("vector element %d is NaN or infinite", i)
	}
	return nil
}

// exponentMasks select the exponent in the highest 16 bits of a float.
var exponentMasks = [...]uint16{schema.Float32: 0x7f80, schema.Float64: 0x7ff0, schema.Float16: 0x7c00, schema.BFloat16: 0x7f80}

// firstNonFinite returns the position of an element that is NaN or infinite, or -1.
func firstNonFinite(t schema.ElementType, blob []byte) int {
	if t == schema.Int8 || t == schema.Uint8 {
		return -1
	}
	mask, size := exponentMasks[t], t.Size()
	for at := size - 2; at < len(blob); at += size {
		if binary.LittleEndian.Uint16(blob[at:])&mask == mask {
			return at / size
		}
	}
	return -1
}

// FromFloats returns the blob for the numbers of a JSON array. It fails if the type cannot hold one.
func FromFloats(t schema.ElementType, values []float64) ([]byte, error) {
	blob := make([]byte, 0, len(values)*t.Size())
	for i, f := range values {
		switch t {
		case schema.Float32:
			blob = binary.LittleEndian.AppendUint32(blob, math.Float32bits(float32(f)))
		case schema.Float64:
			blob = binary.LittleEndian.AppendUint64(blob, math.Float64bits(f))
		case schema.Float16:
			blob = binary.LittleEndian.AppendUint16(blob, vecmath.ToFloat16(f))
		case schema.BFloat16:
			blob = binary.LittleEndian.AppendUint16(blob, vecmath.ToBFloat16(f))
		default:
			least := 0.0
			if t == schema.Int8 {
				least = math.MinInt8
			}
			if most := least + math.MaxUint8; f != math.Trunc(f) || f < least || f > most {
				return nil, fmt.Errorf("vector element %d must be an integer from %g to %g", i, least, most)
			}
			blob = append(blob, byte(int(f)))
		}
	}
	if i := firstNonFinite(t, blob); i >= 0 {
		return nil, fmt.Errorf("vector element %d is out of range for the field's type", i)
	}
	return blob, nil
}
