package command

import (
	"io"
	"math"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/trait"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/resp"
)

// migrateSpecs is MIGRATE. Its handler is the server's: it talks with another node. What is
// done to the keys on this side is here.
var migrateSpecs = []*Spec{{
	Name: "migrate", Arity: -6, Flags: Write | MovableKeys, Traits: trait.NoTenants | trait.NodePortOnly, Cats: CatKeyspace | CatDangerous, Tips: []string{"nondeterministic_output"}, Blocks: true,
	Keys: []KeySpec{
		One(3, KeyRW|KeyAccess|KeyDelete),
		{Flags: KeyRW | KeyAccess | KeyDelete | KeyIncomplete, Keyword: "KEYS", From: -2, Last: -1, Step: 1},
	},
	FindKeys: migrateKeys,
}}

// migrateKeys finds the key, or those behind KEYS if that is empty.
func migrateKeys(args [][]byte, out []KeyPos) ([]KeyPos, bool) {
	const flags = KeyRW | KeyAccess | KeyDelete
	if len(args) < 6 {
		return out, false
	}
	if len(args[3]) > 0 {
		return append(out, KeyPos{3, flags}), true
	}
	for i := 6; i < len(args); i++ {
		switch a := args[i]; {
		case equalFold(a, "auth"):
			i++
		case equalFold(a, "auth2"):
			i += 2
		case equalFold(a, "keys"):
			for i++; i < len(args); i++ {
				out = append(out, KeyPos{i, flags})
			}
			return out, true
		}
	}
	return append(out, KeyPos{3, flags}), true // without KEYS, the empty string is the key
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
		case equalFold(a, "copy"):
			m.Copy = true
		case equalFold(a, "replace"):
			m.Replace = true
		case equalFold(a, "auth") && left >= 1:
			m.Auth, m.User, m.Password = true, nil, args[i+1]
			i++
		case equalFold(a, "auth2") && left >= 2:
			m.Auth, m.User, m.Password = true, args[i+1], args[i+2]
			i += 2
		case equalFold(a, "keys"):
			if len(args[3]) != 0 {
				return m, "ERR When using MIGRATE KEYS option, the key argument must be set to the empty string"
			}
			break options
		default:
			return m, resp.ErrSyntax
		}
	}
	ms, problem := parseBetween(args[5], math.MinInt64, math.MaxInt64, "")
	if problem == "" {
		m.DB, problem = parseBetween(args[4], math.MinInt64, math.MaxInt64, "")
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
	e := c.live(k)
	switch {
	case !e.Exists():
		return SendNothing
	case len(e.Value())+k.Part.TreeBytes(e) < longValue:
		return SendWhole
	}
	return SendPieces
}

// Restore is the form of the command that makes a key on another node.
type Restore struct {
	Asking, Replace bool
	// OtherFormat writes hash field TTLs in Valkey's format if rdb-version selects Redis', and vice versa.
	OtherFormat bool
}

func (r Restore) options(c *Ctx) rdb.Options {
	o := c.dumpOptions()
	o.Valkey = o.Valkey != r.OtherFormat
	return o
}

// HasOtherFormat reports whether Restore.OtherFormat changes the key's payload. The slot is locked.
func (c *Ctx) HasOtherFormat(k *Key) bool {
	e := c.live(k)
	return e.Exists() && object.HasFieldTTLs(e.Type(), e.Encoding(), e.Value())
}

// IsPayloadRefused reports whether an error reply to RESTORE is about the payload's version or checksum.
func IsPayloadRefused(reply string) bool { return reply == errPayload }

// appendHead appends the command up to the length of its payload.
func (r Restore) appendHead(b []byte, c *Ctx, k *Key, e keyspace.Entry) []byte {
	word, n, ttl := "RESTORE", 4, int64(0)
	if r.Asking {
		word = "RESTORE-ASKING"
	}
	if r.Replace {
		n++
	}
	if e.HasExpire() {
		ttl = max(e.ExpireAt()-c.Now, 1)
	}
	var num [20]byte
	b = appendHead(b, '*', n)
	b = appendBulk(b, []byte(word))
	b = appendBulk(b, k.Bytes)
	return appendBulk(b, strconv.AppendInt(num[:0], ttl, 10))
}

// appendTail appends what comes behind the payload.
func (r Restore) appendTail(b []byte) []byte {
	b = append(b, '\r', '\n')
	if r.Replace {
		b = appendBulk(b, []byte("REPLACE"))
	}
	return b
}

// AppendRestore appends the command for a key that exists. The slot is locked.
func (c *Ctx) AppendRestore(b []byte, k *Key, r Restore) []byte {
	e := c.live(k)
	payload := rdb.AppendPayload(c.Scratch(), k.Part.Space(), valueOf(e), r.options(c))
	b = append(appendHead(r.appendHead(b, c, k, e), '$', len(payload)), payload...)
	c.KeepScratch(payload)
	return r.appendTail(b)
}

// WriteRestore is AppendRestore for a long value, which is read twice: the command says first
// how long it is. The slot is locked but while rest runs, as in rdb.WritePayload; rest returns
// an error if the key is not what it was.
func (c *Ctx) WriteRestore(out io.Writer, k *Key, r Restore, rest func() error) error {
	e, sp := c.live(k), k.Part.Space()
	defer sp.Hold()()
	v := valueOf(e)
	if object.HasTrees(v.Type, v.Enc) { // else it is too long to be moved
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
	if c.live(k).Exists() && c.delete(k) {
		c.Propagate(k.DB, wordDel, k.Bytes)
	}
}

// Watch lets w know when the key changes, until Unwatch. The slot is locked.
func (c *Ctx) Watch(k *Key, w *keyspace.Watcher)   { c.KS.Watch(k.DB, k.Slot, k.Hash, k.Bytes, w) }
func (c *Ctx) Unwatch(k *Key, w *keyspace.Watcher) { c.KS.Unwatch(k.DB, k.Slot, k.Hash, k.Bytes, w) }
