package hash

import (
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// Times to live of hash fields, as Redis 8.0 has them.

// maxFieldExpire is the latest expiry of a field, unix milliseconds: Redis keeps
// them in 46 bits.
const maxFieldExpire = 1<<46 - 1

// maxReplicatedFieldExpire replaces later times from a Valkey primary, which has no
// limit. It is the most that an RDB file of Redis can hold, in the year 10889.
const maxReplicatedFieldExpire = 1<<48 - 1

const (
	errNoFields    = "ERR Mandatory argument FIELDS is missing or not at the right position"
	errFieldCount  = "ERR Number of fields must be a positive integer"
	errFieldsMatch = "ERR The `numfields` parameter must match the number of arguments"
	errPastExpire  = "ERR invalid expire time, must be >= 0"
)

// fieldArgs reads "FIELDS numfields field ..." and returns the fields. count is
// the error of a bad number. ok is false after an error was replied.
func fieldArgs(c *core.Ctx, args [][]byte, count string) (fields [][]byte, ok bool) {
	if len(args) < 2 || !core.EqualFold(args[0], "fields") {
		c.W.Error(errNoFields)
		return nil, false
	}
	n, ok := resp.ParseInt(args[1])
	switch {
	case !ok || n < 1:
		c.W.Error(count)
		return nil, false
	case n != int64(len(args)-2):
		c.W.Error(errFieldsMatch)
		return nil, false
	}
	return args[2:], true
}

// fieldExpire turns a time into unix milliseconds; how says what it is. ok is
// false after an error was replied.
func fieldExpire(c *core.Ctx, arg []byte, how core.SetFlags) (at int64, ok bool) {
	if at, ok = core.IntArg(c, arg); !ok {
		return 0, false
	}
	if at < 0 {
		c.W.Error(errPastExpire)
		return 0, false
	}
	if how == core.OptPXAT && core.FromPrimary(c) {
		return min(at, maxReplicatedFieldExpire), true
	}
	if how == core.OptEX || how == core.OptEXAT {
		if at > maxFieldExpire/1000 {
			return 0, core.BadExpire(c)
		}
		at *= 1000
	}
	if how == core.OptEX || how == core.OptPX {
		if at > maxFieldExpire-c.Now {
			return 0, core.BadExpire(c)
		}
		at += c.Now
	}
	if at > maxFieldExpire {
		return 0, core.BadExpire(c)
	}
	return max(at, 1), true // A stored 0 means no TTL.
}

// wantHash replies the error of a key that holds something else than a hash.
func wantHash(c *core.Ctx, k *core.Key) bool {
	if e := core.LiveEntry(c, k); e.Exists() && e.Type() != keyspace.TypeHash {
		c.W.Error(resp.ErrWrongType)
		return false
	}
	return true
}

// Replies about the expiry of a field.
const (
	fieldMissing   = -2
	fieldEternal   = -1
	fieldUnchanged = 0
	fieldChanged   = 1
	fieldDeleted   = 2
)

// hexpire is HEXPIRE and its kin; how says what their time is.
func hexpire(c *core.Ctx, how core.SetFlags) {
	k := &c.Keys[0]
	if !wantHash(c, k) {
		return
	}
	at, ok := fieldExpire(c, c.Args[2], how)
	if !ok {
		return
	}
	condition, words, rest := hexpireArgs(c.Args[3:])
	fields, ok := fieldArgs(c, rest, "ERR Parameter `numFields` should be greater than 0")
	if !ok {
		return
	}
	h, cell, ok := openHash(c, k)
	if !ok {
		return
	}
	event := "hexpire"
	if core.TTLElapsed(c, at) {
		event = "hdel"
	}
	mark := len(c.W.Buf)
	c.W.Array(len(fields))
	changed, err := 0, error(nil)
	var given [][]byte // with Propagates: the fields that got the expiry
	for i, f := range fields {
		result := int64(fieldMissing)
		if cell != nil && h.Len() > 0 && err == nil {
			h.WarmAhead(fields, i, 1)
			if result, err = expireField(c, &h, f, at, condition); result > fieldUnchanged {
				changed++
			}
			switch {
			case !c.Propagates() || err != nil:
			case result == fieldDeleted:
				c.Propagate(k.DB, wordHdel, k.Bytes, f)
				c.PropagateNothing()
			case result == fieldChanged:
				given = append(given, f)
			}
		}
		c.W.Int(result)
	}
	if len(given) > 0 {
		name := core.WordHpexpireat
		if how == core.OptPXAT {
			name = c.Args[0]
		}
		form := [][]byte{rest[0]}
		if len(words) == 1 { // Redis takes no more, and the fields have passed them anyway
			form = [][]byte{words[0], rest[0]}
		}
		rewriteFieldExpiry(c, name, k, at, form, given)
	}
	changedFields(c, k, event, &h, cell, changed)
	if err != nil {
		c.W.Error(resp.ErrOOM)
		core.DropReply(c, mark)
	}
}

// rewriteFieldExpiry makes the effect of fields that got an expiry: the command name,
// and the words between the time and the number of fields as they came.
func rewriteFieldExpiry(c *core.Ctx, name []byte, k *core.Key, at int64, words, fields [][]byte) {
	if !c.Propagates() {
		return
	}
	var num [20]byte
	c.RewriteHead(4 + len(words) + len(fields))
	c.RewriteArg(name)
	c.RewriteArg(k.Bytes)
	c.RewriteArg(strconv.AppendInt(num[:0], at, 10))
	rewriteFields(c, words, fields)
}

// rewriteFields adds words, the last of which is FIELDS, the number of fields and the
// fields to a form.
func rewriteFields(c *core.Ctx, words, fields [][]byte) {
	var num [20]byte
	for _, word := range words {
		c.RewriteArg(word)
	}
	c.RewriteArg(strconv.AppendInt(num[:0], int64(len(fields)), 10))
	for _, f := range fields {
		c.RewriteArg(f)
	}
}

// rewriteHdel makes HDEL of these fields the effect of the command.
func rewriteHdel(c *core.Ctx, k *core.Key, fields [][]byte) {
	if !c.Propagates() {
		return
	}
	c.RewriteHead(2 + len(fields))
	c.RewriteArg(wordHdel)
	c.RewriteArg(k.Bytes)
	for _, f := range fields {
		c.RewriteArg(f)
	}
}

// changedFields reports changes of n fields, among them perhaps of their
// expiries, and deletes the key with the last field.
func changedFields(c *core.Ctx, k *core.Key, event string, h *object.Hash, cell *keyspace.Cell, n int) {
	if n == 0 {
		return
	}
	cell.MarkFields()
	deletedFields(c, k, event, h, n)
}

// expireField gives a field an expiry, if the condition holds; one that has passed
// deletes it.
func expireField(c *core.Ctx, h *object.Hash, field []byte, at int64, cond core.ExpireCondition) (int64, error) {
	var f object.HashField
	h.Find(field, &f)
	switch old := f.ExpireAt; {
	case !f.Found:
		return fieldMissing, nil
	case cond.NX && old != 0, cond.XX && old == 0, cond.GT && (old == 0 || at <= old), cond.LT && old != 0 && at >= old:
		return fieldUnchanged, nil
	}
	if core.TTLElapsed(c, at) {
		return fieldDeleted, h.Remove(&f)
	}
	return fieldChanged, h.PutExpire(&f, at)
}

// httl is HTTL and its kin: in units of so many milliseconds, from now on or as
// unix time.
func httl(c *core.Ctx, unit int64, relative bool) {
	h, exists, ok := readHash(c, &c.Keys[0])
	if !ok {
		return
	}
	fields, ok := fieldArgs(c, c.Args[2:], errFieldCount)
	if !ok {
		return
	}
	c.W.Array(len(fields))
	for i, f := range fields {
		result := int64(fieldMissing)
		var buf object.NumBuf
		if exists {
			h.WarmAhead(fields, i, 1)
			if _, at, found := core.HashField(c, &h, f, &buf); found {
				result = fieldTTL(at, c.Now, unit, relative)
			}
		}
		c.W.Int(result)
	}
}

func fieldTTL(at, now, unit int64, relative bool) int64 {
	switch {
	case at == 0:
		return fieldEternal
	case relative:
		return (max(at-now, 0) + unit - 1) / unit
	}
	return (at + unit - 1) / unit
}

func hpersist(c *core.Ctx) {
	k := &c.Keys[0]
	if !wantHash(c, k) {
		return
	}
	fields, ok := fieldArgs(c, c.Args[2:], errFieldCount)
	if !ok {
		return
	}
	h, cell, ok := openHash(c, k)
	if !ok {
		return
	}
	mark := len(c.W.Buf)
	c.W.Array(len(fields))
	changed, err := 0, error(nil)
	var f object.HashField
	for i := range fields {
		result := int64(fieldMissing)
		if cell != nil && err == nil {
			h.WarmAhead(fields, i, 1)
			h.Find(fields[i], &f)
			if f.Found && f.ExpireAt == 0 {
				result = fieldEternal
			} else if f.Found {
				result, err = fieldChanged, h.PutExpire(&f, 0)
				changed++
			}
		}
		c.W.Int(result)
	}
	changedFields(c, k, "hpersist", &h, cell, min(changed, 1)) // one change, as Redis counts
	if err != nil {
		c.W.Error(resp.ErrOOM)
		core.DropReply(c, mark)
	}
}

// expiryWords are the options of HGETEX and HSETEX that say a time.
var expiryWords = [...]struct {
	word string
	how  core.SetFlags
}{{"ex", core.OptEX}, {"px", core.OptPX}, {"exat", core.OptEXAT}, {"pxat", core.OptPXAT}}

// expiryOption reads such an option and the time behind it, if args begin with
// one; there is false if not.
func expiryOption(c *core.Ctx, args [][]byte) (at int64, there, ok bool) {
	for _, w := range expiryWords {
		if core.EqualFold(args[0], w.word) && len(args) > 1 {
			at, ok = fieldExpire(c, args[1], w.how)
			return at, true, ok
		}
	}
	return 0, false, true
}

func isExpiryWord(arg []byte) bool {
	for _, w := range expiryWords {
		if core.EqualFold(arg, w.word) {
			return true
		}
	}
	return false
}

func hgetex(c *core.Ctx) {
	k := &c.Keys[0]
	if !wantHash(c, k) {
		return
	}
	rest := hgetexArgs(c.Args[2:])
	persist := core.EqualFold(rest[0], "persist")
	at, there, ok := expiryOption(c, rest)
	switch {
	case !ok:
		return
	case persist:
		rest = rest[1:]
	case there:
		if rest = rest[2:]; len(rest) < 2 {
			c.W.Error(resp.WrongArity(c.Spec.FullName()))
			return
		}
	}
	fields, ok := fieldArgs(c, rest, errFieldCount)
	if !ok {
		return
	}
	h, cell, ok := openHash(c, k)
	if !ok {
		return
	}
	event := "hexpire"
	switch {
	case persist:
		event = "hpersist"
	case there && core.TTLElapsed(c, at):
		event = "hdel"
	}
	rewriteHgetex(c, k, at, there, persist, rest[:1], fields)
	mark := len(c.W.Buf)
	c.W.Array(len(fields))
	changed := 0
	var f object.HashField
	for i := range fields {
		if !replyOpenField(c, &h, cell, fields, i, &f) || !there && !persist {
			continue
		}
		var err error
		switch {
		case there && core.TTLElapsed(c, at):
			err = h.Remove(&f)
			c.Propagate(k.DB, wordHdel, k.Bytes, fields[i])
			changed++
		case there || f.ExpireAt != 0:
			err = h.PutExpire(&f, at)
			changed++
		}
		if err != nil {
			changedFields(c, k, event, &h, cell, changed)
			c.W.Error(resp.ErrOOM)
			core.DropReply(c, mark)
			return
		}
	}
	changedFields(c, k, event, &h, cell, changed)
}

// replyOpenField is replyField for one of the fields of a hash that openHash has returned. It leaves the field in f.
func replyOpenField(
	c *core.Ctx, h *object.Hash, cell *keyspace.Cell, fields [][]byte, i int, f *object.HashField,
) bool {
	if cell != nil {
		h.WarmAhead(fields, i, 1)
		h.Find(fields[i], f)
	}
	if cell == nil || !f.Found || core.FieldExpired(c, f.ExpireAt) {
		c.W.Null()
		return false
	}
	var buf object.NumBuf
	c.W.Bulk(h.Value(f, &buf))
	return true
}

// rewriteHgetex makes the effect of HGETEX, but for fields that it deletes.
func rewriteHgetex(c *core.Ctx, k *core.Key, at int64, there, persist bool, word, fields [][]byte) {
	switch {
	case !c.Propagates():
	case there && core.TTLElapsed(c, at):
		c.PropagateNothing()
	case there:
		rewriteFieldExpiry(c, core.WordHpexpireat, k, at, word, fields)
	case persist:
		c.RewriteHead(4 + len(fields))
		c.RewriteArg(wordHpersist)
		c.RewriteArg(k.Bytes)
		rewriteFields(c, word, fields)
	}
}

func hgetdel(c *core.Ctx) {
	k := &c.Keys[0]
	if !wantHash(c, k) {
		return
	}
	fields, ok := fieldArgs(c, c.Args[2:], errFieldCount)
	if !ok {
		return
	}
	h, cell, ok := openHash(c, k)
	if !ok {
		return
	}
	rewriteHdel(c, k, fields)
	mark := len(c.W.Buf)
	c.W.Array(len(fields))
	changed := 0
	var f object.HashField
	for i := range fields {
		if !replyOpenField(c, &h, cell, fields, i, &f) {
			continue
		}
		if err := h.Remove(&f); err != nil {
			changedFields(c, k, "hdel", &h, cell, changed)
			c.W.Error(resp.ErrOOM)
			core.DropReply(c, mark)
			return
		}
		changed++
	}
	changedFields(c, k, "hdel", &h, cell, changed)
}

// hsetexOptions are the options of HSETEX, which precede its pairs.
type hsetexOptions struct {
	fnx, fxx, keep, expires bool
	at                      int64
	atArg                   int // with expires: the argument with the time
	pairs                   [][]byte
}

// parseHsetexOptions reads the options of HSETEX; ok is false after an error was replied.
func parseHsetexOptions(c *core.Ctx) (o hsetexOptions, ok bool) {
	for i := 2; i < len(c.Args); i++ {
		arg := c.Args[i]
		switch {
		case core.EqualFold(arg, "fields"):
			return o, hsetexPairs(c, &o, c.Args[i+1:])
		case core.EqualFold(arg, "fnx"), core.EqualFold(arg, "fxx"):
			if o.fnx || o.fxx {
				c.W.Error("ERR Only one of FXX or FNX arguments can be specified")
				return o, false
			}
			o.fnx, o.fxx = arg[1]|0x20 == 'n', arg[1]|0x20 == 'x'
			continue
		case core.EqualFold(arg, "keepttl"):
			if o.keep || o.expires {
				c.W.Error(errOneExpiry)
				return o, false
			}
			o.keep = true
			continue
		}
		if (o.keep || o.expires) && isExpiryWord(arg) && i+1 < len(c.Args) {
			c.W.Error(errOneExpiry) // whatever the time is
			return o, false
		}
		at, there, ok := expiryOption(c, c.Args[i:])
		if !there {
			c.W.Error("ERR unknown argument: " + string(core.CString(arg)))
		}
		if !ok || !there {
			return o, false
		}
		i++
		o.at, o.expires, o.atArg = at, true, i
	}
	c.W.Error(errNoFields)
	return o, false
}

const errOneExpiry = "ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified"

// hsetexPairs reads the number of pairs and the pairs.
func hsetexPairs(c *core.Ctx, o *hsetexOptions, args [][]byte) bool {
	if len(args) == 0 {
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
		return false
	}
	n, ok := resp.ParseInt(args[0])
	switch {
	case !ok || n < 1 || n > 1<<31-1:
		c.W.Error("ERR invalid number of fields")
		return false
	case 2*n != int64(len(args)-1):
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
		return false
	}
	o.pairs = args[1:]
	return true
}

// runHsetex takes the form of Redis 8.0; exists is the condition on the key, if any.
func runHsetex(c *core.Ctx, exists core.SetFlags) {
	o, ok := parseHsetexOptions(c)
	if !ok {
		return
	}
	k := &c.Keys[0]
	h, cell, ok := openHash(c, k)
	if !ok {
		return
	}
	if exists == core.OptNX && cell != nil || exists == core.OptXX && cell == nil {
		c.W.Int(0)
		return
	}
	for i := 0; i < len(o.pairs) && (o.fnx || o.fxx); i += 2 {
		found := false
		if cell != nil {
			var buf object.NumBuf
			_, _, found = h.Get(o.pairs[i], &buf)
		}
		if found == o.fnx {
			c.W.Int(0)
			return
		}
	}
	if !o.expires || !core.TTLElapsed(c, o.at) {
		if o.expires && c.Propagates() && !core.EqualFold(c.Args[o.atArg-1], "pxat") {
			var num [20]byte
			c.RewriteArgs(core.ArgEdit{At: o.atArg - 1, Arg: core.WordPxat}, core.ArgEdit{At: o.atArg, Arg: strconv.AppendInt(num[:0], o.at, 10)})
		}
		if _, ok := setFields(c, k, "hset", o.pairs, o.at, o.keep); ok {
			if o.expires {
				c.Notify(core.NotifyHash, "hexpire", k)
			}
			c.W.Int(1)
		}
		return
	}
	// The time has passed: it is as if the fields had been set and had gone.
	if cell == nil {
		c.Notify(core.NotifyNew, "new", k)
	} else if h.Encoding() != object.EncHashtable && !hashLimits(c).PacksAll(o.pairs) && h.ToTree() != nil {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.Notify(core.NotifyHash, "hset", k)
	c.PropagateNothing()
	for i := 0; i < len(o.pairs); i += 2 {
		c.Propagate(k.DB, wordHdel, k.Bytes, o.pairs[i])
	}
	deleted := 0
	for i := 0; i < len(o.pairs) && cell != nil && h.Len() > 0; i += 2 {
		was, err := h.Delete(o.pairs[i])
		if err != nil {
			changedFields(c, k, "hdel", &h, cell, deleted)
			c.W.Error(resp.ErrOOM)
			return
		}
		if was {
			deleted++
		}
	}
	if deleted == 0 {
		c.Notify(core.NotifyHash, "hdel", k)
		if cell == nil {
			c.Notify(core.NotifyGeneric, "del", k)
		}
	}
	changedFields(c, k, "hdel", &h, cell, deleted)
	c.Dirty(len(o.pairs)/2 - deleted)
	c.W.Int(1)
}
