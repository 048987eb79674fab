package dumpconv

import (
	"clusternode/internal/datatype"
	"clusternode/rdb"
)

// Digest decodes a payload and returns its registered type, or nil if it has another. It passes the content of
// a registered type to d.
func (f *Converter) Digest(payload []byte, d datatype.Digest) (*datatype.Type, error) {
	r, err := rdb.OpenPayload(payload, false)
	if err != nil {
		return nil, err
	}
	v, err := r.Value(f.space, &rdb.DefaultLimits)
	if err != nil {
		return nil, err
	}
	defer v.Free(f.space)
	t := datatype.Of(v.Type, v.Bytes)
	if t != nil {
		t.Digest(d, datatype.ValueOf(f.space, v.Enc, v.Bytes))
	}
	return t, nil
}
