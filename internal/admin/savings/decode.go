package savings

import (
	"hash/maphash"
	"slices"
	"strconv"

	"clusternode/arena"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/storage/compression"
	"clusternode/object"
	"clusternode/rdb"
)

// Value is a key as a node stores it without compression.
type Value struct {
	Memory int64 // of the whole key, as MEMORY USAGE counts it

	kind      compression.Kind
	bytes     []byte // nil if the value is never compressed
	keyLength int
	hasTTL    bool
}

// String returns the Value of a string.
func String(key string, value []byte, hasTTL bool) Value {
	return newValue(nil, len(key), rdb.Value{Type: object.TypeString, Bytes: value}, hasTTL)
}

func newValue(sp *object.Space, keyLength int, stored rdb.Value, hasTTL bool) Value {
	v := Value{keyLength: keyLength, hasTTL: hasTTL}
	v.Memory = v.memoryWith(len(stored.Bytes)) + int64(object.Bytes(sp, stored.Type, stored.Enc, stored.Bytes))
	switch kind, size := compression.KindOf(sp, stored.Type, stored.Enc, stored.Bytes); {
	case size < compression.MinValue || size > compression.MaxValue:
	case stored.Enc == object.EncHashtable:
		v.kind, v.bytes = kind, compression.PackTable(nil, sp, stored.Bytes)
	default:
		v.kind, v.bytes = kind, slices.Clone(stored.Bytes)
	}
	return v
}

// memoryWith returns the memory of the key's entry with a value of so many bytes.
func (v Value) memoryWith(bytes int) int64 { return dumpconv.EntryMemory(v.keyLength+bytes, v.hasTTL) }

// Limits are the directives that decide which collections are compact, and so can be compressed.
type Limits struct{ limits rdb.Limits }

// ReadLimits asks a node. It assumes the defaults if the node withholds CONFIG GET.
func ReadLimits(c *client.Conn) Limits {
	l := rdb.DefaultLimits
	reply, _ := c.Do("CONFIG", "GET", "*-max-*") // The next command reports a lost connection.
	for name, limit := range map[string]*int{
		"hash-max-listpack-entries": &l.HashEntries, "hash-max-listpack-value": &l.HashValue,
		"set-max-listpack-entries": &l.SetEntries, "set-max-listpack-value": &l.SetValue,
		"zset-max-listpack-entries": &l.ZSetEntries, "zset-max-listpack-value": &l.ZSetValue,
		"set-max-intset-entries": &l.IntsetLen, "list-max-listpack-size": &l.ListSize,
	} {
		if n, err := strconv.Atoi(client.FieldOf(reply, name)); err == nil {
			*limit = n
		}
	}
	return Limits{l}
}

// WithListDepth returns the limits of a node with this list-compress-depth.
func (l Limits) WithListDepth(depth int) Limits {
	l.limits.ListDepth = depth
	return l
}

// MayCompress reports whether a key is worth reading, by its TYPE and its MEMORY USAGE.
func (l Limits) MayCompress(typ string, memory int64) bool {
	const perElement, largestNode = 8, 64 << 10
	listpack := func(elements, length int) float64 { return float64(elements) * (float64(length) + perElement) }
	most := float64(compression.MaxValue)
	switch typ {
	case "string", "ReJSON-RL":
	case "hash":
		most = min(most, max(2*listpack(l.limits.HashEntries, l.limits.HashValue), compression.MaxTableBytes))
	case "set":
		most = min(most, max(listpack(l.limits.SetEntries, l.limits.SetValue), listpack(l.limits.IntsetLen, 0)))
	case "zset":
		most = min(most, listpack(l.limits.ZSetEntries, l.limits.ZSetValue+2*perElement))
	case "list":
		most = largestNode
	default:
		return false
	}
	const rounding, header = 1.25, 1 << 10 // of an allocator, and for the key
	return memory > compression.MinValue && float64(memory) <= rounding*most+header
}

// A Decoder reads DUMP payloads. It belongs to one goroutine.
type Decoder struct {
	pool  *arena.Pool
	space *object.Space
}

// NewDecoder returns a Decoder, which must be closed.
func NewDecoder() *Decoder {
	pool := arena.NewPool(arena.PoolOptions{})
	return &Decoder{pool, object.NewSpace(arena.New(pool), maphash.MakeSeed())}
}

// Close frees its memory.
func (d *Decoder) Close() { d.pool.Close() }

// Decode returns the value as a node with the given limits would store it.
func (d *Decoder) Decode(l Limits, keyLength int, payload []byte, hasTTL bool) (Value, error) {
	r, err := rdb.OpenPayload(payload, true)
	if err != nil {
		return Value{}, err
	}
	stored, err := r.Value(d.space, &l.limits)
	if err != nil {
		return Value{}, err
	}
	defer stored.Free(d.space)
	return newValue(d.space, keyLength, stored, hasTTL), nil
}
