package stream

import (
	"slices"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/object"
)

// These words appear in effects, spelled as Redis replicates them.
var (
	wordXclaim         = []byte("XCLAIM")
	wordXgroup         = []byte("XGROUP")
	wordSetid          = []byte("SETID")
	wordCreateConsumer = []byte("CREATECONSUMER")
	wordEntriesRead    = []byte("ENTRIESREAD")
	wordTime           = []byte("TIME")
	wordRetryCount     = []byte("RETRYCOUNT")
	wordForce          = []byte("FORCE")
	wordJustID         = []byte("JUSTID")
	wordLastID         = []byte("LASTID")
	wordXack           = []byte("XACK")
	wordXdel           = []byte("XDEL")
	wordXtrim          = []byte("XTRIM")
	wordMaxLen         = []byte("MAXLEN")
	wordMinID          = []byte("MINID")
	wordAcked          = []byte("ACKED")
	wordXadd           = []byte("XADD")
	wordXcfgset        = []byte("XCFGSET")
	wordXidmprecord    = []byte("XIDMPRECORD")
	wordIdmpDuration   = []byte("IDMP-DURATION")
	wordIdmpMaxSize    = []byte("IDMP-MAXSIZE")
	wordExactly        = []byte("=")
)

// What groups of consumers do is sent as what it led to: reading and claiming would
// find other times, and perhaps other entries, on a replica.

// propagateClaim says that an entry is pending for a consumer.
func propagateClaim(c *core.Ctx, k *core.Key, g *object.StreamGroup, consumer []byte, p *object.StreamPending) {
	if !c.Propagates() {
		return
	}
	var id, last, time, count [41]byte
	c.Propagate(k.DB, wordXclaim, k.Bytes, g.Name(), consumer, core.WordZero, p.ID.Append(id[:0]),
		wordTime, strconv.AppendInt(time[:0], p.Time, 10), wordRetryCount, strconv.AppendUint(count[:0], p.Count, 10),
		wordForce, wordJustID, wordLastID, g.LastID().Append(last[:0]))
}

// propagateConsumer says that a consumer was created. No claim may follow that would imply it.
func propagateConsumer(c *core.Ctx, k *core.Key, g *object.StreamGroup, consumer []byte) {
	c.Propagate(k.DB, wordXgroup, wordCreateConsumer, k.Bytes, g.Name(), consumer)
}

// propagateDropped says that an entry that is deleted is not pending any more.
func propagateDropped(c *core.Ctx, k *core.Key, g *object.StreamGroup, p *object.StreamPending) {
	if p.Nacked() {
		propagateAck(c, k, g.Name(), p.ID)
	} else if c.Propagates() {
		propagateClaim(c, k, g, g.ConsumerName(p.Consumer), p)
	}
}

// propagateAck says that an entry is no longer pending in a group.
func propagateAck(c *core.Ctx, k *core.Key, group []byte, id object.StreamID) {
	var text [41]byte
	c.Propagate(k.DB, wordXack, k.Bytes, group, id.Append(text[:0]))
}

// propagateEntry replaces the command by an XADD without options.
func propagateEntry(c *core.Ctx, k *core.Key, id object.StreamID, fields [][]byte) {
	var text [41]byte
	c.PropagateNothing()
	c.PropagateHead(k.DB, 3+len(fields))
	c.PropagateArg(wordXadd)
	c.PropagateArg(k.Bytes)
	c.PropagateArg(id.Append(text[:0]))
	for _, f := range fields {
		c.PropagateArg(f)
	}
}

// propagateGroup says how far a group has read.
func propagateGroup(c *core.Ctx, k *core.Key, g *object.StreamGroup) {
	if !c.Propagates() {
		return
	}
	var last, read [41]byte
	c.Propagate(k.DB, wordXgroup, wordSetid, k.Bytes, g.Name(), g.LastID().Append(last[:0]),
		wordEntriesRead, strconv.AppendInt(read[:0], g.Read(), 10))
}

// rewriteTrim makes the effect of XADD or XTRIM that trimmed approximately, or, if
// id is not nil, of an XADD that chose an ID: what stays is what stayed here.
func rewriteTrim(c *core.Ctx, s *object.Stream, o *addOptions, id *object.StreamID) {
	if !c.Propagates() {
		return
	}
	edits := make([]core.ArgEdit, 0, 5)
	var threshold, own [41]byte
	if o.trims && o.trim.Approx {
		first := object.MaxStreamID
		if s.Len() > 0 {
			s.EachNode(func(id object.StreamID, _ []byte) bool { // deleted or not
				first = id
				return false
			})
		}
		text := first.Append(threshold[:0])
		if !o.trim.ByID {
			text = strconv.AppendUint(threshold[:0], s.Len(), 10)
		}
		edits = append(edits, core.ArgEdit{At: o.trimAt - 1, Arg: wordExactly}, core.ArgEdit{At: o.trimAt, Arg: text})
		for _, at := range o.limitsAt { // a client may not combine LIMIT with "=", and some tools replay as clients
			edits = append(edits, core.ArgEdit{At: at, Drop: true}, core.ArgEdit{At: at + 1, Drop: true})
		}
		slices.SortFunc(edits, func(a, b core.ArgEdit) int { return a.At - b.At })
	}
	if id != nil {
		edits = append(edits, core.ArgEdit{At: o.idAt, Arg: id.Append(own[:0])})
	}
	if len(edits) > 0 {
		c.RewriteArgs(edits...)
	}
}
