package rdb

import (
	"encoding/binary"
	"math"

	"clusternode/internal/listpack"
	"clusternode/object"
)

// A pack of entries of a stream is a listpack of
//
//	live | deleted | fields n | n names | 0
//	flags | ms | seq | n values                              | back   same fields
//	flags | ms | seq | fields m | m times (name, value)      | back
//
// The first line is the master entry; IDs are differences to the pack's own,
// which is the ID of its first entry, live or not. Back is the number of
// elements of the entry before it.
const (
	flagDeleted    = 1
	flagSameFields = 2
)

// readID reads an ID of 16 bytes, the highest first.
func readID(b []byte) object.StreamID {
	return object.StreamID{MS: binary.BigEndian.Uint64(b), Seq: binary.BigEndian.Uint64(b[8:])}
}

// packFacts is what a pack says of its entries.
type packFacts struct {
	live  uint64
	first object.StreamID // of the first live one
	end   object.StreamID // of the last one, live or not
}

// checkPack validates an untrusted pack of a stream in one pass: its listpack is canonical, IDs ascend from
// the pack's own, and the counts are right. All of its entries may be deleted: XTRIM MINID leaves such packs.
func checkPack(id object.StreamID, lp []byte) (f packFacts, ok bool) {
	if !listpack.Valid(lp, false, nil) {
		return f, false
	}
	live, pos, liveOK := packCount(lp, listpack.HeaderSize)
	deleted, pos, deletedOK := packCount(lp, pos)
	fields, pos, fieldsOK := packCount(lp, pos)
	pos, missing := listpack.SkipCanonical(lp, pos, fields)
	zero, pos, zeroOK := packCount(lp, pos)
	if !liveOK || !deletedOK || !fieldsOK || missing > 0 || !zeroOK || zero != 0 || live+deleted == 0 {
		return f, false
	}
	elements := 4 + fields
	for i := range live + deleted {
		flags, ms, seq, next, ok := entryHead(lp, pos)
		back, count := 3+fields, fields
		if ok && flags&flagSameFields == 0 {
			count, next, ok = packCount(lp, next)
			back, count = 4+2*count, 2*count
		}
		at := object.StreamID{MS: id.MS + uint64(ms), Seq: id.Seq + uint64(seq)}
		if !ok || i == 0 && at.Less(id) || i > 0 && !f.end.Less(at) {
			return f, false
		}
		if f.end = at; flags&flagDeleted == 0 {
			if f.live++; f.live == 1 {
				f.first = at
			}
		}
		if next, missing = listpack.SkipCommon(lp, next, count); missing > 0 {
			next, missing = listpack.SkipCanonical(lp, next, missing)
		}
		said, ok := listpack.SmallInt(lp, next)
		if pos = next + listpack.SmallIntSize; !ok {
			said, pos, ok = listpack.CanonicalInt(lp, next)
		}
		if missing > 0 || !ok || said != int64(back) {
			return f, false
		}
		elements += back + 1
	}
	return f, f.live == uint64(live) && listpack.Complete(lp, pos, elements)
}

// packCount reads a number of elements.
func packCount(lp []byte, pos int) (n, next int, ok bool) {
	x, next, ok := listpack.CanonicalInt(lp, pos)
	if !ok || x < 0 || x > math.MaxInt32 {
		return 0, next, false
	}
	return int(x), next, true
}

// entryHead reads the flags of an entry and the differences of its ID.
func entryHead(lp []byte, pos int) (flags, ms, seq int64, next int, ok bool) {
	const small = listpack.SmallIntSize
	if flags, ok = listpack.SmallInt(lp, pos); !ok || flags > flagDeleted|flagSameFields {
		return 0, 0, 0, pos, false
	}
	pos += small
	if ms, ok = listpack.SmallInt(lp, pos); ok {
		pos += small
	} else if ms, pos, ok = listpack.CanonicalInt(lp, pos); !ok {
		return 0, 0, 0, pos, false
	}
	if seq, ok = listpack.SmallInt(lp, pos); ok {
		return flags, ms, seq, pos + small, true
	}
	seq, pos, ok = listpack.CanonicalInt(lp, pos)
	return flags, ms, seq, pos, ok
}
