package dumpconv

import (
	"bytes"

	"clusternode/arena"
	"clusternode/object"
	"clusternode/rdb"
)

// The approximate bytes of a key besides its name and value.
const (
	entryHeader = 8
	expiration  = 8
	tableShare  = 8
)

// Memory estimates the bytes that a key takes in a node with the default encoding limits and this
// list-compress-depth.
func (f *Converter) Memory(key, payload []byte, hasTTL bool, listDepth int) (int64, error) {
	r, err := rdb.OpenPayload(payload, true)
	if err != nil {
		return 0, err
	}
	limits := rdb.DefaultLimits
	limits.ListDepth = listDepth
	v, err := r.Value(f.space, &limits)
	if err != nil {
		return 0, err
	}
	defer v.Free(f.space)
	return EntryMemory(len(key)+len(v.Bytes), hasTTL) + int64(object.Bytes(f.space, v.Type, v.Enc, v.Bytes)), nil
}

// EntryMemory estimates the bytes of a key without trees, such as a string. length is that of its name and its value.
func EntryMemory(length int, hasTTL bool) int64 {
	entry := entryHeader + length
	if hasTTL {
		entry += expiration
	}
	return int64(arena.BlockSize(entry) + tableShare)
}

// LastFieldExpiration returns when a hash loses its last field, in Unix milliseconds. The result is 0 if a field has
// no TTL, or if the payload is not a valid hash.
func LastFieldExpiration(payload []byte) (last int64) {
	const firstVersionWithFieldTTLs = 12
	if rdb.PayloadVersion(payload) < firstVersionWithFieldTTLs {
		return 0
	}
	info, err := rdb.InspectPayload(bytes.NewReader(payload), int64(len(payload)))
	if err != nil || !info.HasFieldTTLs() {
		return 0
	}
	persistent := false
	err = info.Fields(func(_, _ []byte, expireAt int64) error {
		persistent = persistent || expireAt == 0
		last = max(last, expireAt)
		return nil
	})
	if err != nil || persistent {
		return 0
	}
	return last
}

// ModuleType returns the bytes that identify the module type of a payload, or "" for another value.
func ModuleType(payload []byte) string {
	const typeModule, idEnd = 7, 10
	if len(payload) < idEnd || payload[0] != typeModule {
		return ""
	}
	return string(payload[1:idEnd])
}
