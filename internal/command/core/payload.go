package core

import (
	"io"
	"math"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/storage/compression"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/resp"
)

// ValueOf is the value of an entry, as package rdb takes it.
func ValueOf(e keyspace.Entry) rdb.Value {
	return rdb.Value{Type: e.Type(), Enc: e.Encoding(), Bytes: e.Value(), AsTable: e.PackedTable()}
}

// CompressedBytes is the decompressed length of the compressed nodes of a list, and 0 for other values.
func CompressedBytes(k *Key, e keyspace.Entry) int64 {
	if e.Encoding() != keyspace.EncQuicklist {
		return 0
	}
	l := object.ListOf(k.Part.Space(), e.Encoding(), e.Value())
	return int64(l.CompressedBytes())
}

// PlainSize estimates how many bytes a reader of a whole value gets.
func PlainSize(k *Key, e keyspace.Entry) int {
	return e.Len() + k.Part.TreeBytes(e) + int(CompressedBytes(k, e))
}

// RDBLimits are the thresholds that decide the encoding of what is read.
func RDBLimits(e *Env) *rdb.Limits {
	s := &e.Settings.PackedLimits
	return &rdb.Limits{
		HashEntries: int(s.HashMaxListpackEntries.Load()), HashValue: int(s.HashMaxListpackValue.Load()),
		ListSize:   int(s.ListMaxListpackSize.Load()),
		ListDepth:  int(s.ListCompressDepth.Load()),
		IntsetLen:  int(s.SetMaxIntsetEntries.Load()),
		SetEntries: int(s.SetMaxListpackEntries.Load()), SetValue: int(s.SetMaxListpackValue.Load()),
		ZSetEntries: int(s.ZSetMaxListpackEntries.Load()), ZSetValue: int(s.ZSetMaxListpackValue.Load()),
	}
}

// DumpOptions are the settings that decide how values are written.
func DumpOptions(c *Ctx) rdb.Options {
	s := &c.Env.Settings
	return rdb.Options{Compress: !s.RawStrings.Load(), Old: s.OldPayloads.Load(), Valkey: s.ValkeyPayloads.Load()}
}

// MigrateCall is a parsed MIGRATE.
type MigrateCall struct {
	Host, Port     string
	DB             int64
	Timeout        time.Duration // for each step of the conversation
	Copy, Replace  bool
	User, Password []byte
	Auth           bool // Password is given, and User if it is not nil
}

// ParseMigrate reads the arguments of MIGRATE host port key|"" db timeout [COPY] [REPLACE]
// [AUTH password | AUTH2 username password] [KEYS key...]. problem is the error's text.
func ParseMigrate(args [][]byte) (m MigrateCall, problem string) {
	m.Host, m.Port = string(args[1]), string(args[2])
options:
	for i := 6; i < len(args); i++ {
		left := len(args) - i - 1
		switch a := args[i]; {
		case EqualFold(a, "copy"):
			m.Copy = true
		case EqualFold(a, "replace"):
			m.Replace = true
		case EqualFold(a, "auth") && left >= 1:
			m.Auth, m.User, m.Password = true, nil, args[i+1]
			i++
		case EqualFold(a, "auth2") && left >= 2:
			m.Auth, m.User, m.Password = true, args[i+1], args[i+2]
			i += 2
		case EqualFold(a, "keys"):
			if len(args[3]) != 0 {
				return m, "ERR When using MIGRATE KEYS option, the key argument must be set to the empty string"
			}
			break options
		default:
			return m, resp.ErrSyntax
		}
	}
	ms, problem := ParseBetween(args[5], math.MinInt64, math.MaxInt64, "")
	if problem == "" {
		m.DB, problem = ParseBetween(args[4], math.MinInt64, math.MaxInt64, "")
	}
	if ms <= 0 {
		ms = 1000
	}
	m.Timeout = time.Duration(min(ms, math.MaxInt64/int64(time.Millisecond))) * time.Millisecond
	return m, problem
}

// Sending is how the value of a key goes to another node.
type Sending uint8

const (
	SendNothing Sending = iota // there is no such key
	SendWhole
	SendPieces
)

// longValue is the length from which on a value is sent in pieces, bytes.
const longValue = 256 << 10

// SendingOf is how the key's value is to be sent. The slot is locked.
func (c *Ctx) SendingOf(k *Key) Sending {
	e := LiveEntry(c, k)
	switch {
	case !e.Exists():
		return SendNothing
	case PlainSize(k, e) < longValue:
		return SendWhole
	}
	return SendPieces
}

// Restore is the form of the command that makes a key on another node.
type Restore struct {
	Asking, Replace, AbsoluteTTL bool
	// OtherFormat writes hash field TTLs in Valkey's format if rdb-version selects Redis', and vice versa.
	OtherFormat bool
}

func (r Restore) options(c *Ctx) rdb.Options {
	o := DumpOptions(c)
	o.Valkey = o.Valkey != r.OtherFormat
	return o
}

// HasOtherFormat reports whether Restore.OtherFormat changes the key's payload. The slot is locked.
func (c *Ctx) HasOtherFormat(k *Key) bool {
	e := LiveEntry(c, k)
	return e.Exists() && !e.Compressed() && object.HasFieldTTLs(e.Type(), e.Encoding(), e.Value())
}

// appendHead appends the command up to the length of its payload.
func (r Restore) appendHead(b []byte, c *Ctx, k *Key, e keyspace.Entry) []byte {
	word, n, ttl := "RESTORE", 4, int64(0)
	if r.Asking {
		word = "RESTORE-ASKING"
	}
	if r.Replace {
		n++
	}
	if r.AbsoluteTTL {
		n++
	}
	switch {
	case e.HasExpire() && r.AbsoluteTTL:
		ttl = e.ExpireAt()
	case e.HasExpire():
		ttl = max(e.ExpireAt()-c.Now, 1)
	}
	var num [20]byte
	b = appendHead(b, '*', n)
	b = AppendBulk(b, []byte(word))
	b = AppendBulk(b, k.Bytes)
	return AppendBulk(b, strconv.AppendInt(num[:0], ttl, 10))
}

// appendTail appends what comes behind the payload.
func (r Restore) appendTail(b []byte) []byte {
	b = append(b, '\r', '\n')
	if r.Replace {
		b = AppendBulk(b, []byte("REPLACE"))
	}
	if r.AbsoluteTTL {
		b = AppendBulk(b, []byte("ABSTTL"))
	}
	return b
}

// AppendExpiredRestore appends a RESTORE-ASKING that only deletes a key.
func AppendExpiredRestore(b, key []byte) []byte {
	payload := rdb.AppendPayload(nil, nil, rdb.Value{Type: object.TypeString, Enc: keyspace.EncRaw}, rdb.Options{})
	return AppendCommand(b, [][]byte{
		[]byte("RESTORE-ASKING"), key, []byte("1"), payload, []byte("REPLACE"), []byte("ABSTTL"),
	})
}

// AppendRestore appends the command for a key that exists. The slot is locked.
func (c *Ctx) AppendRestore(b []byte, k *Key, r Restore) []byte {
	e := LiveEntry(c, k)
	payload := rdb.AppendPayload(c.Scratch(), k.Part.Space(), ValueOf(e), r.options(c))
	b = append(appendHead(r.appendHead(b, c, k, e), '$', len(payload)), payload...)
	c.KeepScratch(payload)
	return r.appendTail(b)
}

// WriteRestore is AppendRestore for a long value, which is read twice: the command says first
// how long it is. The slot is locked but while rest runs, as in rdb.WritePayload; rest returns
// an error if the key is not what it was.
func (c *Ctx) WriteRestore(out io.Writer, k *Key, r Restore, rest func() error) error {
	e, sp := LiveEntry(c, k), k.Part.Space()
	defer sp.Hold()()
	v := ValueOf(e)
	if len(v.Bytes) <= compression.MaxValue { // else it is too long to be moved or compressed
		v.Bytes = slices.Clone(v.Bytes)
	}
	head := r.appendHead(nil, c, k, e) // now: the entry may move
	options := r.options(c)            // once: CONFIG SET may come in between
	size, err := rdb.PayloadSize(sp, v, options, rest)
	if err != nil {
		return err
	}
	if _, err := out.Write(appendHead(head, '$', size)); err != nil {
		return err
	}
	if err := rdb.WritePayload(out, sp, v, options, rest); err != nil {
		return err
	}
	_, err = out.Write(r.appendTail(nil))
	return err
}

// RemoveMigrated deletes a key that another node has now. The slot is locked.
func (c *Ctx) RemoveMigrated(k *Key) {
	if LiveEntry(c, k).Exists() && DeleteKey(c, k) {
		c.Propagate(k.DB, WordDel, k.Bytes)
	}
}

// Watch lets w know when the key changes, until Unwatch. The slot is locked.
func (c *Ctx) Watch(k *Key, w *keyspace.Watcher) { c.KS.Watch(k.DB, k.Slot, k.Hash, k.Bytes, w) }

func (c *Ctx) Unwatch(k *Key, w *keyspace.Watcher) { c.KS.Unwatch(k.DB, k.Slot, k.Hash, k.Bytes, w) }
