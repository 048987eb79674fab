package cluster

import (
	"bytes"
	"slices"
	"strconv"
	"sync"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/internal/encoding/glob"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

// CLUSTERSCAN visits the slots in ascending order. Its cursor is "fingerprint-{tag}-position", and is routed like a key: the
// hash tag leads to the owner of the next slot. A position has a meaning only in the process that returned it, which the
// fingerprint identifies. Any other process scans the slot from its start.
//
// In a key-by-key migration, keys move only from the source to the target. The slot is therefore scanned on the source first,
// and then on the target. In that second phase the fingerprint ends with importingMark, and the source replies with ASK.

const (
	importingMark = "+"
	// maxClusterScanCount bounds COUNT, because the cursor's slot stays locked during the call.
	maxClusterScanCount = 10_000
)

// ScansImportingNode reports whether a CLUSTERSCAN cursor belongs to the target of its slot's migration.
func ScansImportingNode(cursor []byte) bool {
	return bytes.Contains(cursor, []byte(importingMark+"-{"))
}

// slotTags holds a number for each slot whose base 36 digits hash to that slot.
var slotTags = sync.OnceValue(func() *[slots.Count]uint32 {
	var tags [slots.Count]uint32
	var digits [8]byte
	for n, missing := uint32(1), slots.Count; missing > 0; n++ {
		if s := slots.Of(strconv.AppendUint(digits[:0], uint64(n), 36)); tags[s] == 0 {
			tags[s] = n
			missing--
		}
	}
	return &tags
})

func clusterCursor(fingerprint string, s slots.Slot, position uint64) string {
	return fingerprint + "-{" + strconv.FormatUint(uint64(slotTags()[s]), 36) + "}-" + strconv.FormatUint(position, 10)
}

// clusterScanOptions are the arguments of CLUSTERSCAN. The cursor of core.ScanOptions is the position within the slot.
type clusterScanOptions struct {
	core.ScanOptions
	initial     bool // the cursor is "0"
	fingerprint []byte
	slot        slots.Slot // of the cursor
	first, last slots.Slot // the slots that SLOT and MATCH leave; none if first > last
}

func parseClusterScan(args [][]byte) (o clusterScanOptions, problem string) {
	common := [][]byte{args[0], []byte("0")} // the options that SCAN has too
	o.last = slots.Count - 1
	hasSlot := false
	for pair := range slices.Chunk(args[2:], 2) {
		if len(pair) < 2 || !core.EqualFold(pair[0], "slot") {
			common = append(common, pair...)
			continue
		}
		if hasSlot {
			return o, "ERR SLOT option can only be specified once"
		}
		n, ok := resp.ParseInt(pair[1])
		if !ok || n < 0 || n >= slots.Count {
			return o, core.ErrSlot
		}
		o.first, o.last, hasSlot = slots.Slot(n), slots.Slot(n), true
	}
	var err error
	if o.ScanOptions, err = core.ParseScan(common); err != nil {
		return o, err.Error()
	}
	o.Count = min(o.Count, maxClusterScanCount)
	isType := func(name string) bool { return core.EqualFold(o.Type, name) }
	if o.Type != nil && !slices.ContainsFunc(datatype.Names(), isType) {
		return o, "ERR unknown type name '" + resp.Quoted(o.Type) + "'"
	}
	if o.initial = string(args[1]) == "0"; !o.initial {
		fingerprint, rest, _ := bytes.Cut(args[1], []byte("-{"))
		_, position, _ := bytes.Cut(rest, []byte("}-"))
		if o.Cursor, err = strconv.ParseUint(string(position), 10, 64); err != nil {
			return o, "ERR Invalid cursor"
		}
		o.fingerprint, o.slot = fingerprint, slots.Of(args[1])
		if hasSlot && o.slot != o.first {
			return o, "ERR Cursor slot mismatch with SLOT argument"
		}
	}
	return o, ""
}

func clusterScanCost(c *core.Ctx) int64 {
	o, _ := parseClusterScan(c.Args)
	return min(int64(o.Count), int64(c.KS.DBSize(c.C.DB))) * 200
}

func clusterScan(c *core.Ctx) {
	o, problem := parseClusterScan(c.Args)
	if problem != "" {
		c.W.Error(problem)
		return
	}
	if s, ok := core.SlotOfPattern(c, o.Pattern); ok && (o.Pattern != nil || c.Env.Pinning.Pins(c.C.DB)) {
		o.first, o.last = max(o.first, s), min(o.last, s)
	}
	list, next := core.NewBulkList(c.W), "0"
	switch t := c.Env.Cluster.View().Table; {
	case o.first > o.last || o.slot > o.last:
	case o.initial || o.slot < o.first:
		next = clusterCursor("0", o.first, 0)
	case t.Mine(o.slot) || t.Importing(o.slot) != slots.NoNode && ScansImportingNode(c.Args[1]):
		next = scanSlots(c, t, &o, &list)
	case t.Importing(o.slot) != slots.NoNode: // a transaction was redirected before the source was scanned
		c.W.Error(resp.ErrTryAgain)
		return
	default: // the slot has moved since the command was routed
		next = clusterCursor("0", o.slot, 0)
	}
	list.Close(core.AppendBulk([]byte("*2\r\n"), []byte(next)))
}

// scanSlots scans the cursor's slot, which is locked, and then the following slots of this node until it has seen enough keys.
// It returns the next cursor.
func scanSlots(c *core.Ctx, t *slots.Table, o *clusterScanOptions, list *core.BulkList) string {
	view := c.Env.Cluster.View
	fingerprint := strconv.FormatUint(c.KS.Hash([]byte(view().MyID()))>>24, 36)
	if !t.Mine(o.slot) {
		fingerprint += importingMark
	}
	position, seen := o.Cursor, 0
	if string(o.fingerprint) != fingerprint {
		position = 0
	}
	visit := func(e keyspace.Entry) {
		seen++
		if (o.Type == nil || core.EqualFold(o.Type, core.TypeName(e))) && (o.Pattern == nil || glob.Match(o.Pattern, e.Key())) && !core.IsExpired(c, e) {
			list.Add(e.Key())
		}
	}
	for s := o.slot; ; s++ {
		done := true
		switch {
		case s == o.slot:
			position, done = c.KS.Part(c.C.DB, s).Scan(position, o.Count, visit)
		case c.KS.CountKeysIn(c.C.DB, s) == 0:
		case c.KS.TryLock(s): // a handler must not wait for a second slot
			position, done = c.KS.Part(c.C.DB, s).Scan(0, o.Count-seen, visit)
			c.KS.Unlock(s)
		default:
			return clusterCursor("0", s, 0)
		}
		switch {
		case s != o.slot && view().Table != t: // keys may have left the slot before it was read
			return clusterCursor("0", s, 0)
		case !done:
			return clusterCursor(fingerprint, s, position)
		case t.Migrating(s) != slots.NoNode:
			return clusterCursor("0"+importingMark, s, 0)
		case s == o.last:
			return "0"
		case seen >= o.Count || !t.Mine(s) || !t.Mine(s+1):
			return clusterCursor("0", s+1, 0)
		}
	}
}
