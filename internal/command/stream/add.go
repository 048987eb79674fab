package stream

import (
	"errors"
	"math"

	"clusternode/internal/command/core"
	"clusternode/object"
	"clusternode/resp"
)

const (
	errTrimBoth   = "ERR syntax error, MAXLEN and MINID options at the same time are not compatible"
	errMaxLen     = "ERR The MAXLEN argument must be >= 0."
	errLimit      = "ERR The LIMIT argument must be >= 0."
	errLimitAlone = "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy"
	errLimitExact = "ERR syntax error, LIMIT cannot be used without the special ~ option"
	errNoTrim     = "ERR syntax error, XTRIM must be called with a trimming strategy"
	errZeroID     = "ERR The ID specified in XADD must be greater than 0-0"
	errSmallID    = "ERR The ID specified in XADD is equal or smaller than the target stream top item"
	errLastID     = "ERR The stream has exhausted the last possible ID, unable to add more items"
	errIdmpID     = "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs"
	errTooLarge   = "ERR Elements are too large to be stored"
)

// addOptions are what XADD says before the fields, or XTRIM at all.
type addOptions struct {
	trims      bool
	trim       object.StreamTrim
	limitsAt   []int // the arguments that are the word LIMIT
	noMkStream bool
	idGiven    bool // not *
	seqGiven   bool // not ms-*
	id         object.StreamID
	idAt       int // argument with the ID
	trimAt     int // argument with the threshold
	refs       refPolicy
	pid, iid   []byte // of IDMP; IDMPAUTO has no iid at first
}

// fromRedis8 reports whether there is an option that Redis 7.2 does not know.
func (o *addOptions) fromRedis8() bool { return o.refs != refsDefault || o.pid != nil }

// skipsEntries reports whether trimming may keep an entry in front of a deleted one.
func (o *addOptions) skipsEntries() bool { return o.trims && o.refs == onlyAcked }

// parseAdd reads the options of XADD or XTRIM; problem is the error to reply,
// "" if there is none.
func parseAdd(c *core.Ctx, add bool) (o addOptions, problem string) {
	for o.idAt = 2; o.idAt < len(c.Args); o.idAt++ {
		arg, more := c.Args[o.idAt], len(c.Args)-1-o.idAt
		switch {
		case add && len(arg) == 1 && arg[0] == '*':
			return o, o.settle(c, add)
		case more > 0 && (core.EqualFold(arg, "maxlen") || core.EqualFold(arg, "minid")):
			if o.trims {
				return o, errTrimBoth
			}
			o.trim.ByID = len(arg) == len("minid")
			problem = o.threshold(c.Args)
		case more > 0 && core.EqualFold(arg, "limit"):
			o.limitsAt = append(o.limitsAt, o.idAt)
			o.idAt++
			o.trim.MaxWork, problem = core.ParseBetween(c.Args[o.idAt], math.MinInt64, math.MaxInt64, "")
			if problem == "" && o.trim.MaxWork < 0 {
				problem = errLimit
			}
		case add && core.EqualFold(arg, "nomkstream"):
			o.noMkStream = true
		case o.refs == refsDefault && parseRefPolicy(arg) != refsDefault:
			o.refs = parseRefPolicy(arg)
		case add && more > 0 && core.EqualFold(arg, "idmpauto"):
			problem = o.idempotent(c.Args, true)
		case add && more > 1 && core.EqualFold(arg, "idmp"):
			problem = o.idempotent(c.Args, false)
		case add:
			var ok bool
			if o.id, o.seqGiven, ok = parseNewID(arg, 0); !ok {
				return o, errStreamID
			}
			if o.pid != nil && !core.FromPrimary(c) {
				return o, errIdmpID
			}
			o.idGiven = true
			return o, o.settle(c, add)
		default:
			return o, resp.ErrSyntax
		}
		if problem != "" {
			return o, problem
		}
	}
	return o, o.settle(c, add)
}

// threshold reads what follows MAXLEN or MINID.
func (o *addOptions) threshold(args [][]byte) (problem string) {
	o.idAt++
	if sign := args[o.idAt]; o.idAt+1 < len(args) && len(sign) == 1 && (sign[0] == '~' || sign[0] == '=') {
		o.trim.Approx = sign[0] == '~'
		o.idAt++
	}
	o.trims, o.trimAt = true, o.idAt
	arg := args[o.idAt]
	if o.trim.ByID {
		var ok bool
		if o.trim.MinID, ok = parseStrictID(arg, 0); !ok {
			return errStreamID
		}
		return ""
	}
	n, ok := resp.ParseInt(arg)
	switch {
	case !ok:
		return resp.ErrNotInteger
	case n < 0:
		return errMaxLen
	}
	o.trim.MaxLen = uint64(n)
	return ""
}

// settle checks what options mean together, and limits the work of an
// approximate trim, if the client does not, to that of a hundred packs.
func (o *addOptions) settle(c *core.Ctx, add bool) (problem string) {
	switch {
	case core.FromPrimary(c) && (add || o.trims): // which has counted, and says so exactly
		o.trim.MaxWork = 0
	case o.trim.MaxWork != 0 && !o.trims:
		return errLimitAlone
	case !add && !o.trims:
		return errNoTrim
	case o.limitsAt != nil && !o.trim.Approx:
		return errLimitExact
	case o.limitsAt == nil && o.trim.Approx:
		o.trim.MaxWork = 100 * c.Env.Settings.StreamNodeMaxEntries.Load()
		if o.trim.MaxWork <= 0 {
			o.trim.MaxWork = 10_000
		}
		o.trim.MaxWork = min(o.trim.MaxWork, 1_000_000)
	}
	return ""
}

// newID is the ID that an entry gets behind last; ok is false if it would not be
// above it.
func (o *addOptions) newID(last object.StreamID, now int64) (id object.StreamID, ok bool) {
	switch {
	case o.idGiven && o.seqGiven:
		id = o.id
	case o.idGiven && o.id.MS == last.MS:
		if last.Seq == math.MaxUint64 {
			return id, false
		}
		id = object.StreamID{MS: last.MS, Seq: last.Seq + 1}
	case o.idGiven:
		id = o.id
	case uint64(now) > last.MS:
		id.MS = uint64(now)
	default:
		id, _ = last.Next()
	}
	return id, last.Less(id)
}

func xadd(c *core.Ctx) {
	o, problem := parseAdd(c, true)
	if problem != "" {
		c.W.Error(problem)
		return
	}
	fields := c.Args[min(o.idAt+1, len(c.Args)):]
	if len(fields) < 2 || len(fields)%2 == 1 {
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
		return
	}
	if o.idGiven && o.seqGiven && o.id.IsZero() {
		c.W.Error(errZeroID)
		return
	}
	k := &c.Keys[0]
	s, exists, ok := openStream(c, k)
	if !ok {
		return
	}
	if !exists && o.noMkStream {
		c.W.Null()
		return
	}
	if (o.pid != nil || o.skipsEntries()) && core.RefuseStreamForOldReplica(c) || o.pid != nil && replyDuplicate(c, &s, exists, &o, fields) {
		return
	}
	id, ok := addEntry(c, k, &s, exists, &o, fields)
	if !ok {
		return
	}
	bulkID(c, id)
	c.Changed(k)
	c.Notify(core.NotifyStream, "xadd", k)
	if o.fromRedis8() {
		finishAdd(c, &s, &o, id, fields)
		return
	}
	if o.trims {
		// A snapshot may leave no memory to trim with. The entry is there.
		if n, _ := s.Trim(o.trim); n > 0 {
			c.Notify(core.NotifyStream, "xtrim", k)
		}
	}
	if o.idGiven && o.seqGiven {
		rewriteTrim(c, &s, &o, nil)
	} else {
		rewriteTrim(c, &s, &o, &id)
	}
}

// finishAdd ends an XADD with options of Redis 8. Each of its steps is replicated
// as a command of its own.
func finishAdd(c *core.Ctx, s *object.Stream, o *addOptions, id object.StreamID, fields [][]byte) {
	k := &c.Keys[0]
	propagateEntry(c, k, id, fields)
	if o.pid != nil {
		recorded(c, s, o.pid, o.iid, id)
	}
	if !o.trims {
		return
	}
	if n, _ := trimWithPolicy(c, s, o); n > 0 { // the entry is there even if memory ran out
		c.Notify(core.NotifyStream, "xtrim", k)
	}
}

// appendRecorded appends an entry with its idempotency record, or neither.
func appendRecorded(c *core.Ctx, s *object.Stream, o *addOptions, id object.StreamID, fields [][]byte) error {
	if o.pid != nil {
		if err := s.PutRecord(o.pid, o.iid, id); err != nil {
			return err
		}
	}
	err := s.Append(id, fields, streamLimits(c))
	if err != nil && o.pid != nil {
		_ = s.RemoveRecord(o.pid, o.iid) // its blocks are the stream's own, so this needs no memory
	}
	return err
}

// addEntry adds an entry, to a new stream unless one exists; ok is false after
// an error was replied.
func addEntry(c *core.Ctx, k *core.Key, s *object.Stream, exists bool, o *addOptions, fields [][]byte) (id object.StreamID, ok bool) {
	var last object.StreamID
	if exists {
		last = s.LastID()
	}
	if last == object.MaxStreamID {
		c.W.Error(errLastID)
		return id, false
	}
	if id, ok = o.newID(last, c.Now); !ok {
		c.W.Error(errSmallID)
		return id, false
	}
	if !exists {
		if *s, ok = newStream(c, k); !ok {
			return id, false
		}
	}
	err := appendRecorded(c, s, o, id, fields)
	if err == nil {
		return id, true
	}
	if !exists {
		k.Part.Remove(k.Hash, k.Bytes)
	}
	if errors.Is(err, object.ErrTooBig) {
		c.W.Error(errTooLarge)
	} else {
		c.W.Error(resp.ErrOOM)
	}
	return id, false
}

func xtrim(c *core.Ctx) {
	o, problem := parseAdd(c, false)
	if problem != "" {
		c.W.Error(problem)
		return
	}
	k := &c.Keys[0]
	s, exists, ok := openStream(c, k)
	if !ok {
		return
	}
	if !exists {
		c.W.Int(0)
		return
	}
	if o.skipsEntries() && core.RefuseStreamForOldReplica(c) {
		return
	}
	var n int64
	var err error
	if o.fromRedis8() {
		c.PropagateNothing()
		n, err = trimWithPolicy(c, &s, &o)
	} else if n, err = s.Trim(o.trim); n > 0 {
		rewriteTrim(c, &s, &o, nil)
	}
	if n > 0 {
		c.Changed(k)
		c.Notify(core.NotifyStream, "xtrim", k)
		c.Dirty(int(n) - 1)
	}
	if err != nil && n == 0 {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.W.Int(n)
}

// xsetid sets the counters of a stream; replication needs it.
func xsetid(c *core.Ctx) {
	id, ok := idArg(c, c.Args[2], 0)
	if !ok {
		return
	}
	added := int64(-1)
	var maxDeleted object.StreamID
	for i := 3; i < len(c.Args); i += 2 {
		switch {
		case i+1 < len(c.Args) && core.EqualFold(c.Args[i], "entriesadded"):
			if added, ok = core.IntArg(c, c.Args[i+1]); !ok {
				return
			}
			if added < 0 {
				c.W.Error("ERR entries_added must be positive")
				return
			}
		case i+1 < len(c.Args) && core.EqualFold(c.Args[i], "maxdeletedid"):
			if maxDeleted, ok = idArg(c, c.Args[i+1], 0); !ok {
				return
			}
			if id.Less(maxDeleted) {
				c.W.Error("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id")
				return
			}
		default:
			c.W.Error(resp.ErrSyntax)
			return
		}
	}
	k := &c.Keys[0]
	s, exists, ok := openStream(c, k)
	if !ok {
		return
	}
	if !exists {
		c.W.Error(resp.ErrNoSuchKey)
		return
	}
	if problem := setIDProblem(&s, id, added); problem != "" {
		c.W.Error(problem)
		return
	}
	if s.DropDeletedAfter(id) != nil {
		c.W.Error(resp.ErrOOM)
		return
	}
	s.SetLastID(id)
	if added >= 0 {
		s.SetAdded(uint64(added))
	}
	if !maxDeleted.IsZero() {
		s.SetMaxDeletedID(maxDeleted)
	}
	c.ChangedMetadata(k, 1)
	c.Notify(core.NotifyStream, "xsetid", k)
	if capGroups(c, &s) != nil {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.W.OK()
}

// setIDProblem is why a stream cannot have a last ID and a count, "" if it can.
func setIDProblem(s *object.Stream, id object.StreamID, added int64) string {
	if id.Less(s.MaxDeletedID()) {
		return "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id"
	}
	last, ok := s.LastEntry()
	switch {
	case ok && id.Less(last):
		return "ERR The ID specified in XSETID is smaller than the target stream top item"
	case ok && added >= 0 && s.Len() > uint64(added):
		return "ERR The entries_added specified in XSETID is smaller than the target stream length"
	}
	return ""
}
