package sketch

import (
	"bytes"
	"errors"
	"math"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/tenant"
	"clusternode/internal/trait"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// The flags of most commands.
const (
	Reads  = core.ReadOnly
	Writes = core.Write | core.DenyOOM
)

// The key specifications.
var (
	ReadsKey   = []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}
	InsertsKey = []core.KeySpec{core.One(1, core.KeyRW|core.KeyInsert)}
	UpdatesKey = []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}
	// CountsInKey is for a write that replies with stored data.
	CountsInKey = []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}
	MergesKeys  = []core.KeySpec{UpdatesKey[0], core.Counted(2, core.KeyRO|core.KeyAccess)}
)

// Fail replies an error. One that has no wording of its own comes from the arena.
func Fail(c *core.Ctx, err error) {
	if w := errtext.Wording(""); errors.As(err, &w) {
		c.W.Error(string(w))
	} else {
		c.W.Error(resp.ErrOOM)
	}
}

// WrongArity returns the error for a wrong number of arguments.
func WrongArity(c *core.Ctx) error {
	return errtext.Wording("ERR wrong number of arguments for '" + c.Spec.Name + "' command")
}

// Replayed reports whether a command comes from the primary or the AOF. An error would then count as a divergence.
func Replayed(c *core.Ctx) bool { return c.C.Has(core.ClientPrimary) }

// CheckMemory refuses a value that could never fit, because allocating it would evict all other keys or end the process.
func CheckMemory(c *core.Ctx, what string, size uint64) error {
	const small = 1 << 20 // not worth a system call
	exceeds := func(limit int64) bool { return limit != 0 && size > uint64(limit) }
	switch {
	case Replayed(c):
	case exceeds(c.Env.Settings.MaxMemory.Load()) || exceeds(c.TenantLimit()):
		return errtext.Wording("OOM the " + what + " would be larger than 'maxmemory'")
	case size > small && !c.Spec.Traits.Has(trait.Amplifies) && !c.Env.Tenants.Find(c.C.Tenant()).MayStore(0, int64(size)): // a filter expands
		return tenant.ErrMemory
	case size > small && exceeds(osproc.SystemMemory()):
		return errtext.Wording("OOM the " + what + " would be larger than the system memory")
	}
	return nil
}

// Size multiplies numbers that are not negative. Any result above MaxSize becomes MaxSize+1.
func Size[T int | int64](factors ...T) int {
	product := 1.0
	for _, f := range factors {
		product *= float64(f)
	}
	return int(min(product, float64(MaxSize+1)))
}

// Create creates the first key of a command as a Store. After an error, which it replies, the key does not exist.
func Create(c *core.Ctx, t *datatype.Type, head []byte, size int) (b datatype.Body, ok bool) {
	if err := CheckMemory(c, "value", uint64(size)); err != nil {
		Fail(c, err)
		return b, false
	}
	k := &c.Keys[0]
	if b, ok = c.CreateValue(k, t, object.EncFlat, len(head)); !ok {
		return b, false
	}
	if err := new(Store).Init(b, head, size); err != nil {
		k.Part.Remove(k.Hash, k.Bytes)
		Fail(c, err)
		return b, false
	}
	return b, true
}

// Done ends a command that has changed its first key, and replies OK.
func Done(c *core.Ctx) {
	c.Changed(&c.Keys[0])
	c.W.OK()
}

// Read returns the value of key i. It replies an error if the key has another type or is missing.
func Read(c *core.Ctx, i int, t *datatype.Type, missing string) (datatype.Value, bool) {
	v, exists, ok := c.ReadValue(&c.Keys[i], t)
	if ok && !exists {
		c.W.Error(missing)
	}
	return v, ok && exists
}

// Open is Read for changes to the first key.
func Open(c *core.Ctx, t *datatype.Type, missing string) (datatype.Body, bool) {
	b, exists, ok := c.OpenValue(&c.Keys[0], t)
	if ok && !exists {
		c.W.Error(missing)
	}
	return b, ok && exists
}

// In returns the value in an entry, if it has type t.
func In(k *core.Key, e keyspace.Entry, t *datatype.Type) (v datatype.Value, ok bool) {
	return k.Part.ValueOf(e, t)
}

// Peek returns the value of key i without side effects, if it has type t.
func Peek(c *core.Ctx, i int, t *datatype.Type) (v datatype.Value, ok bool) {
	if i >= len(c.Keys) {
		return v, false
	}
	return In(&c.Keys[i], c.Peek(&c.Keys[i]), t)
}

// HashCost estimates the nanoseconds for hashing each argument after the key and for one memory access with each.
func HashCost(c *core.Ctx) (cost int64) {
	for _, arg := range c.Args[2:] {
		cost += 20 + int64(len(arg))
	}
	return cost
}

// Is reports whether an argument is a keyword.
func Is(arg []byte, keyword string) bool { return bytes.EqualFold(arg, []byte(keyword)) }

// ParseFloat accepts infinities, but neither NaN nor a number that overflows.
func ParseFloat(arg []byte) (float64, bool) {
	if f, ok := parseShort(arg); ok {
		return f, true
	}
	const longest = 5 << 10
	if len(arg) > longest {
		return 0, false
	}
	f, err := strconv.ParseFloat(string(arg), 64)
	return f, err == nil && !math.IsNaN(f) && bytes.IndexByte(arg, '_') < 0
}

// parseShort reads up to 15 digits with an optional point. Both operands of its division are exact, so the result is
// correctly rounded.
func parseShort(arg []byte) (float64, bool) {
	if len(arg) == 0 || len(arg) > 15 {
		return 0, false
	}
	var digits, divisor int64 // the divisor is 0 before the point
	for i, c := range arg {
		switch {
		case c >= '0' && c <= '9':
			digits = 10*digits + int64(c-'0')
			divisor *= 10
		case c == '.' && i > 0 && divisor == 0:
			divisor = 1
		default:
			return 0, false
		}
	}
	return float64(digits) / float64(max(divisor, 1)), true
}

// Field replies one pair of an INFO command.
func Field[T int | int64 | uint64](c *core.Ctx, name string, value T) {
	c.W.SimpleString(name)
	c.W.Int(int64(value))
}
