package dumpconv

import (
	"clusternode/internal/datatype"
	"clusternode/rdb"
)

// Digest decodes a payload and returns its registered type, or nil if it has another. It passes the content of
// a registered type to d.
func (f *Converter) Digest(payload []byte, d datatype.Digest) (found *datatype.Type, err error) {
	err = f.decode(payload, func(t *datatype.Type, v datatype.Value) {
		found = t
		t.Digest(d, v)
	})
	return found, err
}

// decode calls use with the value in a payload, if that has a registered type.
func (f *Converter) decode(payload []byte, use func(*datatype.Type, datatype.Value)) error {
	r, err := rdb.OpenPayload(payload, false)
	if err != nil {
		return err
	}
	v, err := r.Value(f.space, &rdb.DefaultLimits)
	if err != nil {
		return err
	}
	defer v.Free(f.space)
	if t := datatype.Of(v.Type, v.Bytes); t != nil {
		use(t, datatype.ValueOf(f.space, v.Enc, v.Bytes))
	}
	return nil
}

// Check returns an error if clusternode cannot decode a payload.
func (f *Converter) Check(payload []byte) error {
	return f.decode(payload, func(*datatype.Type, datatype.Value) {})
}
