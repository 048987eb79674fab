package stream

import (
	"cmp"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/idmp"
	"clusternode/object"
	"clusternode/resp"
)

// Idempotent XADD is replicated as a plain XADD and an XIDMPRECORD, so that the
// entry does not depend on when the replica expires its own records.

// expiryPerRecord is the work that each new record spends on expiring old ones.
// It bounds the records of a replica, where active expiry does not run.
const expiryPerRecord = 4

// idempotent reads IDMP pid iid, or IDMPAUTO pid; problem is the error to reply, or "".
func (o *addOptions) idempotent(args [][]byte, auto bool) (problem string) {
	name := "IDMP"
	if auto {
		name = "IDMPAUTO"
	}
	if o.pid != nil {
		return "ERR syntax error, IDMP/IDMPAUTO specified multiple times"
	}
	o.idAt++
	if o.pid = args[o.idAt]; len(o.pid) == 0 {
		return "ERR syntax error, " + name + " requires a non-empty producer ID"
	}
	if auto {
		return ""
	}
	o.idAt++
	if o.iid = args[o.idAt]; len(o.iid) == 0 {
		return "ERR syntax error, IDMP requires a non-empty idempotent ID"
	}
	return ""
}

// idmpLimits are the stream's own limits, or else those of the configuration.
func idmpLimits(c *core.Ctx, s *object.Stream) object.IdmpLimits {
	if l, own := s.IdmpLimits(); own {
		return l
	}
	return object.IdmpLimits{Duration: c.Env.Settings.StreamIdmpDuration.Load(), MaxSize: c.Env.Settings.StreamIdmpMaxSize.Load()}
}

// replyDuplicate completes o and reports whether the XADD repeats an earlier
// one, whose ID it then replies.
func replyDuplicate(c *core.Ctx, s *object.Stream, exists bool, o *addOptions, fields [][]byte) bool {
	if o.iid == nil {
		o.iid = idmp.Auto(fields)
	}
	var id object.StreamID
	found := false
	if exists {
		id, found = s.FindRecord(o.pid, o.iid)
	}
	duplicate := found && !s.RecordExpired(id, c.Now)
	if core.FromPrimary(c) { // Redis replicates a duplicate with *, and a new entry with its ID
		duplicate = !o.idGiven
	}
	if !duplicate {
		return false
	}
	if exists {
		counts := s.IdmpCounts()
		counts.Duplicates++
		s.SetIdmpCounts(counts)
	}
	// A command without effect, so that WAIT after the retry covers the first XADD.
	c.Rewrite(wordXtrim, c.Keys[0].Bytes, wordMinID, core.WordZero)
	c.ForcePropagate()
	bulkID(c, id)
	return true
}

// recorded applies the limits after PutRecord, and replicates the record.
func recorded(c *core.Ctx, s *object.Stream, pid, iid []byte, id object.StreamID) {
	k := &c.Keys[0]
	// A replica that loaded the stream while it was not extended has no limits for it.
	if l, own := s.IdmpLimits(); !own || l == object.DefaultIdmpLimits && s.Records() == 1 {
		setIdmpLimits(c, s, idmpLimits(c, s))
	}
	counts := s.IdmpCounts()
	counts.Added++
	s.SetIdmpCounts(counts)
	s.LimitRecords(pid)
	s.ExpireRecords(c.Now, expiryPerRecord)
	k.Part.MarkStream(k.Hash, k.Bytes)
	var text [41]byte
	c.Propagate(k.DB, wordXidmprecord, k.Bytes, pid, iid, id.Append(text[:0]))
}

// setIdmpLimits replicates both limits, because a replica may have other defaults.
func setIdmpLimits(c *core.Ctx, s *object.Stream, l object.IdmpLimits) {
	s.SetIdmpLimits(l)
	var duration, size [20]byte
	c.Propagate(c.Keys[0].DB, wordXcfgset, c.Keys[0].Bytes,
		wordIdmpDuration, strconv.AppendInt(duration[:0], l.Duration, 10), wordIdmpMaxSize, strconv.AppendInt(size[:0], l.MaxSize, 10))
}

// openExistingStream is openStream that replies an error for a missing key.
func openExistingStream(c *core.Ctx) (s object.Stream, ok bool) {
	s, exists, ok := openStream(c, &c.Keys[0])
	if ok && !exists {
		c.W.Error(resp.ErrNoSuchKey)
	}
	return s, exists
}

// xcfgset sets the limits of a stream's idempotency records. A change removes all records.
func xcfgset(c *core.Ctx) {
	s, ok := openExistingStream(c)
	if !ok {
		return
	}
	var given object.IdmpLimits
	for i := 2; i < len(c.Args); i += 2 {
		switch more := i+1 < len(c.Args); {
		case more && core.EqualFold(c.Args[i], "idmp-duration"):
			ok = idmpLimit(c, &given.Duration, c.Args[i+1], "IDMP-DURATION", object.MaxIdmpDuration, "seconds")
		case more && core.EqualFold(c.Args[i], "idmp-maxsize"):
			ok = idmpLimit(c, &given.MaxSize, c.Args[i+1], "IDMP-MAXSIZE", object.MaxIdmpSize, "entries")
		default:
			c.W.Error(resp.ErrSyntax)
			return
		}
		if !ok {
			return
		}
	}
	if given == (object.IdmpLimits{}) {
		c.W.Error("ERR At least one parameter must be specified")
		return
	}
	was := idmpLimits(c, &s)
	limits := object.IdmpLimits{Duration: cmp.Or(given.Duration, was.Duration), MaxSize: cmp.Or(given.MaxSize, was.MaxSize)}
	if _, own := s.IdmpLimits(); !own || limits != was {
		if core.RefuseStreamForOldReplica(c) {
			return
		}
		k := &c.Keys[0]
		s.ClearRecords()
		setIdmpLimits(c, &s, limits)
		c.PropagateNothing()
		c.Dirty(1)
		k.Part.MarkStream(k.Hash, k.Bytes)
	}
	c.W.OK()
}

// idmpLimit reads an option of XCFGSET into to; it reports false after an error was replied.
func idmpLimit(c *core.Ctx, to *int64, arg []byte, name string, most int64, unit string) (ok bool) {
	if *to != 0 {
		c.W.Error("ERR " + name + " specified multiple times")
		return false
	}
	if *to, ok = core.IntArg(c, arg); ok && (*to < 1 || *to > most) {
		c.W.Error("ERR " + name + " must be between 1 and " + strconv.FormatInt(most, 10) + " " + unit)
		return false
	}
	return ok
}

// xidmprecord adds an idempotency record. A primary may send one whose entry was
// deleted, or that replaces a record which has only expired there.
func xidmprecord(c *core.Ctx) {
	id, ok := idArg(c, c.Args[4], 0)
	if !ok {
		return
	}
	pid, iid := c.Args[2], c.Args[3]
	s, ok := openExistingStream(c)
	if !ok {
		return
	}
	switch old, found := s.FindRecord(pid, iid); {
	case len(pid) == 0:
		c.W.Error("ERR producer ID must be non-empty")
	case len(iid) == 0:
		c.W.Error("ERR idempotent ID must be non-empty")
	case !core.FromPrimary(c) && !s.Has(id):
		c.W.Error("ERR No such message in stream")
	case found && old == id:
		c.W.OK()
	case found && !core.FromPrimary(c) && !s.RecordExpired(old, c.Now):
		c.W.Error("ERR IID already exists for this producer with a different stream ID")
	case core.RefuseStreamForOldReplica(c):
	case s.PutRecord(pid, iid, id) != nil:
		c.W.Error(resp.ErrOOM)
	default:
		c.PropagateNothing()
		recorded(c, &s, pid, iid, id)
		c.Dirty(1)
		c.W.OK()
	}
}

// idmpInfoFields is the number of fields that infoIdempotency replies.
const idmpInfoFields = 6

// infoIdempotency replies the idempotency fields of XINFO STREAM.
func infoIdempotency(c *core.Ctx, s *object.Stream) {
	limits, counts := idmpLimits(c, s), s.IdmpCounts()
	infoInt(c, "idmp-duration", limits.Duration)
	infoInt(c, "idmp-maxsize", limits.MaxSize)
	infoInt(c, "pids-tracked", int64(s.Producers()))
	infoInt(c, "iids-tracked", int64(s.Records()))
	infoInt(c, "iids-added", int64(counts.Added))
	infoInt(c, "iids-duplicates", int64(counts.Duplicates))
}
