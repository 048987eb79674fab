package aof

import (
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/resp"
	"clusternode/slots"
)

// Limits of one MSET. It holds its slot's lock, and maxmemory is checked only between commands.
const (
	groupKeys    = 64
	groupBytes   = 8 << 10
	groupedBytes = 1 << 10 // of one key and its value
)

// stringGroup collects the arguments of an MSET.
type stringGroup struct {
	slot slots.Slot
	keys int
	args resp.Writer
}

// SlotKey is like Key for a key of the given slot, but writes fewer commands. Consecutive short strings of one slot
// share an MSET, which may follow later keys, and a string with a TTL takes a single SET.
func (w *CommandWriter) SlotKey(slot slots.Slot, e rdb.Entry) error {
	switch g := &w.mset; {
	case e.Value.Type != object.TypeString:
		return w.Key(e)
	case e.ExpireAt != 0:
		w.command(5, "SET")
		w.arg(e.Key)
		w.arg(e.Value.Bytes)
		w.words("PXAT")
		w.number(e.ExpireAt)
	case len(e.Key)+len(e.Value.Bytes) > groupedBytes:
		return w.Key(e)
	default:
		if g.slot != slot || g.keys == groupKeys || len(g.args.Buf) >= groupBytes {
			w.endGroup()
		}
		g.slot = slot
		g.keys++
		g.args.Bulk(e.Key)
		g.args.Bulk(e.Value.Bytes)
	}
	return w.err
}

// endGroup writes the strings that SlotKey has collected.
func (w *CommandWriter) endGroup() {
	g := &w.mset
	switch g.keys {
	case 0:
		return
	case 1: // the receiver runs single-key commands in batches
		w.command(3, "SET")
	default:
		w.command(1+2*g.keys, "MSET")
	}
	w.w.Buf = append(w.w.Buf, g.args.Buf...)
	g.keys, g.args.Buf = 0, g.args.Buf[:0]
	w.full()
}
