package proxy

import (
	"slices"
	"strconv"

	"clusternode/cluster"
	"clusternode/internal/datasafety/lineage"
	"clusternode/slots"
)

// This file has the node's side of the control commands in wait_position.go.

// ReportsPositions ends the reply to "@proxy begin" of a node that knows those commands.
const ReportsPositions = " 1"

// The ends of the replies to "@proxy inherit".
const (
	inheritNever = " 0"
	inheritDone  = " 1"
	inheritLater = " 2"
)

// WriteMark remembers under which replication ID a backend has written since it last reported its position. The node
// may have lost those writes and got another ID by the time of the report.
type WriteMark struct {
	id uint32 // 0 if there was no write. Each connection has a WriteMark, and no room for a second field.
}

// noPosition is the id of writes that no position covers. A replication ID with that hash merely cannot be traced.
const noPosition = 1

// Note records a command that is about to run. id is the hash of the node's replication ID. replicated says that the
// command's effects will advance the offset.
func (m *WriteMark) Note(id uint32, replicated, writes bool) {
	if !replicated || id == 0 {
		id = noPosition
	}
	switch {
	case m.id != 0 && id != m.id:
		m.id = noPosition
	case writes:
		m.id = id
	}
}

// Report appends the reply to "@proxy position". offset is the one for which WAIT would wait.
func (m *WriteMark) Report(out []byte, offset int64) []byte {
	out = append(out, "@=0"...)
	if id := m.id; id != 0 {
		if id == noPosition {
			id = 0
		}
		out = strconv.AppendUint(append(out, ' '), uint64(id), 10)
		out = strconv.AppendInt(append(out, ' '), max(offset, 1), 10) // no lineage contains offset 0
	}
	*m = WriteMark{}
	return append(out, "\r\n"...)
}

// IsInherit reports whether args are "@proxy inherit SLOTS [ID OFFSET ...]".
func IsInherit(args [][]byte) bool {
	return len(args) >= 3 && len(args)%2 == 1 && string(args[0]) == "@proxy" && string(args[1]) == "inherit"
}

// Inherit decides "@proxy inherit" for a node whose replication ID has the hash id. serves says that it is a primary
// that can serve its slots. It returns the end of the reply and, if the node has the writes, the offset of the last.
func Inherit(args [][]byte, v *cluster.View, id uint32, serves bool) (reply string, offset int64) {
	written, err := slots.SetFromBitmap(args[2])
	if err != nil {
		return inheritNever, 0
	}
	shards, _ := v.ServingShards()
	// The view gets the lineage of a new replication ID a moment after the promotion.
	own := slices.IndexFunc(shards, func(s lineage.Shard) bool { return s.Lineage.Current() == id })
	if !serves || own < 0 {
		return inheritLater, 0
	}
	for slot := range written.All() {
		if v.Table.Owner(slot) != v.Table.Myself() { // the proxy's view is outdated, or this one
			return inheritLater, 0
		}
	}
	for pair := range slices.Chunk(args[3:], 2) {
		p := parsePosition(string(pair[0]), string(pair[1]))
		if !shards[own].Lineage.Contains(p) {
			return inheritNever, 0
		}
		offset = max(offset, p.Offset) // a new replication ID continues the offsets of the previous one
	}
	return inheritDone, offset
}
