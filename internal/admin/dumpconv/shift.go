package dumpconv

import (
	"bytes"

	"clusternode/object"
	"clusternode/rdb"
)

// maxFieldExpiration is the latest expiration time that a hash field can have.
const maxFieldExpiration = 1<<48 - 1

// ShiftFields returns a payload whose hash fields expire later by some milliseconds.
func (f *Converter) ShiftFields(payload []byte, by int64) ([]byte, error) {
	info, err := rdb.InspectPayload(bytes.NewReader(payload), int64(len(payload)))
	if err != nil || !info.HasFieldTTLs() {
		return payload, err
	}
	h := object.NewHashBuilder(f.space, nil, false)
	defer h.Discard()
	limits := object.HashLimits{Entries: rdb.DefaultLimits.HashEntries, Value: rdb.DefaultLimits.HashValue}
	err = info.Fields(func(field, value []byte, expireAt int64) error {
		if expireAt != 0 {
			expireAt = min(expireAt+by, maxFieldExpiration)
		}
		_, err := h.Hash.Set(field, value, expireAt, limits)
		return err
	})
	if err != nil {
		return nil, err
	}
	v := rdb.Value{Type: object.TypeHash}
	v.Enc, v.Bytes = h.Value()
	return rdb.AppendPayload(nil, f.space, v, rdb.Options{Compress: true}), nil
}
