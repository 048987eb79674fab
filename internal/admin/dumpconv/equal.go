package dumpconv

import (
	"bytes"
	"time"

	"clusternode/internal/verify/digest"
	"clusternode/rdb"
)

// Equal reports whether two payloads have the same content, in any encodings. If one cannot be decoded, their bytes decide.
func (f *Converter) Equal(a, b []byte) bool {
	const footer = 2 + 8 // the version and the checksum
	if min(len(a), len(b)) > footer && bytes.Equal(a[:len(a)-footer], b[:len(b)-footer]) {
		return true
	}
	now := time.Now().UnixMilli()
	first, errFirst := f.summarize(a, now)
	second, errSecond := f.summarize(b, now)
	return errFirst == nil && errSecond == nil && first == second
}

func (f *Converter) summarize(payload []byte, now int64) (digest.Summary, error) {
	r, err := rdb.OpenPayload(payload, true)
	if err != nil {
		return digest.Summary{}, err
	}
	v, err := r.Value(f.space, &rdb.DefaultLimits)
	if err != nil {
		return digest.Summary{}, err
	}
	defer v.Free(f.space)
	return digest.OfValue(f.space, v, now), nil
}
