package dumpconv

import (
	"bytes"

	"clusternode/internal/datatype"
	"clusternode/rdb"
	"clusternode/slots"
)

// Links returns the keys that the value in a payload names: the source and destinations of a time
// series. It decodes only values of a type that can have links.
func (f *Converter) Links(payload []byte) (names [][]byte, err error) {
	info, err := rdb.InspectPayload(bytes.NewReader(payload), int64(len(payload)))
	if err != nil || !info.MayLink() {
		return nil, err
	}
	err = f.decode(payload, func(t *datatype.Type, v datatype.Value) {
		for _, name := range t.Links.Append(nil, v) {
			names = append(names, bytes.Clone(name))
		}
	})
	return names, err
}

// LinksAcrossSlots reports whether the value of a key links to a key with another hash slot.
func (f *Converter) LinksAcrossSlots(key, payload []byte) (bool, error) {
	names, err := f.Links(payload)
	for _, name := range names {
		if slots.Of(name) != slots.Of(key) {
			return true, nil
		}
	}
	return false, err
}
