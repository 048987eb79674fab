package stream

import (
	"math"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/object"
	"clusternode/resp"
)

// nackMode says what XNACK does with the delivery count.
type nackMode uint8

const (
	nackSilent nackMode = iota // one less
	nackFail                   // unchanged
	nackFatal                  // the maximum
)

// nackOptions are the arguments of XNACK after the group.
type nackOptions struct {
	mode    nackMode
	retries int64 // -1: as the mode says
	force   bool
	ids     []object.StreamID
}

// parseNack reads them; ok is false after an error was replied.
func parseNack(c *core.Ctx) (o nackOptions, ok bool) {
	switch mode := c.Args[3]; {
	case core.EqualFold(mode, "silent"):
		o.mode = nackSilent
	case core.EqualFold(mode, "fail"):
		o.mode = nackFail
	case core.EqualFold(mode, "fatal"):
		o.mode = nackFatal
	default:
		c.W.Error("ERR mode must be SILENT, FAIL, or FATAL")
		return o, false
	}
	o.retries = -1
	var ids [][]byte
	for i := 4; i < len(c.Args); i++ {
		switch arg, more := c.Args[i], i+1 < len(c.Args); {
		case more && core.EqualFold(arg, "ids"):
			if ids, ok = countedIDs(c, i+1, "ERR numids must be a positive integer", "ERR number of IDs doesn't match numids"); !ok {
				return o, false
			}
			i += 1 + len(ids)
		case more && core.EqualFold(arg, "retrycount"):
			i++
			if o.retries, ok = core.IntArg(c, c.Args[i]); !ok {
				return o, false
			}
			if o.retries < 0 {
				c.W.Error("ERR Invalid RETRYCOUNT value, must be >= 0")
				return o, false
			}
		case core.EqualFold(arg, "force"):
			o.force = true
		default:
			c.W.Error("ERR Unrecognized XNACK option '" + resp.Quoted(arg) + "'")
			return o, false
		}
	}
	if ids == nil {
		c.W.Error("ERR syntax error, expected IDS keyword")
		return o, false
	}
	o.ids, ok = idArgs(c, ids)
	return o, ok
}

// count is the delivery count that an entry gets which had the count was.
func (o *nackOptions) count(was uint64) uint64 {
	switch {
	case o.retries >= 0:
		return uint64(o.retries)
	case o.mode == nackFatal:
		return math.MaxInt64
	case o.mode == nackSilent && was > 0:
		return was - 1
	}
	return was
}

// xnack takes pending entries from their consumers, so that others can claim them at once.
func xnack(c *core.Ctx) {
	s, g, ok := openForClaim(c)
	if !ok {
		return
	}
	o, ok := parseNack(c)
	if !ok || core.RefuseStreamForOldReplica(c) {
		return
	}
	k, n := &c.Keys[0], 0
	var err error
	for i, id := range o.ids {
		p, pending := g.FindPending(id)
		if !pending && !(o.force && s.Has(id)) {
			continue
		}
		if err = g.Nack(id, o.count(p.Count)); err != nil {
			rewriteNack(c, &o, o.ids[:i])
			break
		}
		n++
	}
	if n > 0 {
		c.ChangedMetadata(&c.Keys[0], n)
		k.Part.MarkStream(k.Hash, k.Bytes)
		wakeClaimers(c, k, &g)
	}
	if err != nil && n == 0 {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.W.Int(int64(n))
}

// rewriteNack replicates an XNACK that ran out of memory after some IDs.
func rewriteNack(c *core.Ctx, o *nackOptions, done []object.StreamID) {
	args := append(c.Args[:4:4], []byte("IDS"), strconv.AppendInt(nil, int64(len(done)), 10))
	for _, id := range done {
		args = append(args, id.Append(nil))
	}
	if o.retries >= 0 {
		args = append(args, wordRetryCount, strconv.AppendInt(nil, o.retries, 10))
	}
	if o.force {
		args = append(args, wordForce)
	}
	c.Rewrite(args...)
}
