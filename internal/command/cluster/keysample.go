package cluster

import (
	"math"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

// Bounds of one call of CLUSTER KEYSAMPLE.
const (
	sampleKeysPerCall = 8192
	// sampleKeysPerLock bounds the keys, not the time. As in MEMORY USAGE, measuring a stream takes time in proportion
	// to its consumers, and the slot stays locked meanwhile.
	sampleKeysPerLock = 128
	sampleNameBytes   = 256
	sampleMaxLargest  = 1000
)

// keyClass is the keys of one type, either with or without a TTL.
type keyClass struct {
	typ      string
	volatile bool
}

type classTotal struct {
	keyClass
	keys, bytes int64
}

type sampledKey struct {
	keyClass
	name   string // at most sampleNameBytes of the name
	length int    // of the full name
	bytes  int64
	chance float64 // the probability with which the key was sampled
}

// keySampler measures every key that it is given, and keeps the names of a few.
type keySampler struct {
	perByte, perKey float64 // what each byte and each key add to the probability of being sampled
	credit          float64 // the sum of the probabilities since the last sampled key
	maxLargest      int
	above           int64 // only keys of more bytes can enter largest

	totals  []classTotal
	sample  []sampledKey
	largest []sampledKey // the largest first
}

// clusterKeySample is CLUSTER KEYSAMPLE cursor [BYTES n] [KEYS n] [LARGEST n] [ABOVE bytes], one step of an iteration over the
// selected database. Sizes are those of MEMORY USAGE. It changes neither LRU and LFU data nor statistics, and expires no key.
func clusterKeySample(c *core.Ctx) {
	cursor, ok := core.IntBetween(c, c.Args[2], 0, math.MaxInt64, "ERR invalid cursor")
	if !ok {
		return
	}
	sampler := keySampler{credit: c.Rand.Float64()}
	if !sampler.parse(c, c.Args[3:]) {
		return
	}
	next, seen := uint64(cursor), 0
	visit := func(s slots.Slot, e keyspace.Entry) {
		seen++
		sampler.add(e, int64(e.Size()+c.KS.Part(c.C.DB, s).TreeBytes(e)))
	}
	for {
		next = c.KS.ScanDB(c.Locker, c.C.DB, next, sampleKeysPerLock, visit)
		if next == 0 || seen >= sampleKeysPerCall {
			break
		}
	}
	sampler.reply(c.W, next)
}

// parse reads the options. It replies the error of a bad one.
func (k *keySampler) parse(c *core.Ctx, options [][]byte) bool {
	if len(options)%2 != 0 {
		c.W.Error(resp.ErrSyntax)
		return false
	}
	for pair := range slices.Chunk(options, 2) {
		var n int64
		var ok bool
		switch {
		case core.EqualFold(pair[0], "bytes"):
			n, ok = core.IntBetween(c, pair[1], 1, math.MaxInt64, "ERR BYTES must be an integer of at least 1")
			k.perByte = 1 / float64(n)
		case core.EqualFold(pair[0], "keys"):
			n, ok = core.IntBetween(c, pair[1], 1, math.MaxInt64, "ERR KEYS must be an integer of at least 1")
			k.perKey = 1 / float64(n)
		case core.EqualFold(pair[0], "largest"):
			n, ok = core.IntBetween(c, pair[1], 0, sampleMaxLargest, "ERR LARGEST must be an integer from 0 to 1000")
			k.maxLargest = int(n)
		case core.EqualFold(pair[0], "above"):
			k.above, ok = core.IntBetween(c, pair[1], 0, math.MaxInt64, "ERR ABOVE must be an integer of at least 0")
		default:
			c.W.Error(resp.ErrSyntax)
		}
		if !ok {
			return false
		}
	}
	return true
}

func (k *keySampler) add(e keyspace.Entry, bytes int64) {
	class := keyClass{core.TypeName(e), e.HasExpire()}
	total := k.totalOf(class)
	total.keys++
	total.bytes += bytes

	// The keys arrive in the order of their hashes, so sampling at regular intervals is as good as at random ones.
	chance := min(1, k.perKey+k.perByte*float64(bytes))
	k.credit += chance
	if k.credit >= 1 {
		k.credit--
		k.sample = append(k.sample, describeKey(e, class, bytes, chance))
	}
	if bytes > k.above && k.maxLargest > 0 {
		k.addLargest(describeKey(e, class, bytes, 1))
	}
}

func (k *keySampler) totalOf(class keyClass) *classTotal {
	for i := range k.totals {
		if k.totals[i].keyClass == class {
			return &k.totals[i]
		}
	}
	k.totals = append(k.totals, classTotal{keyClass: class})
	return &k.totals[len(k.totals)-1]
}

func (k *keySampler) addLargest(key sampledKey) {
	at := len(k.largest)
	for at > 0 && k.largest[at-1].bytes < key.bytes {
		at--
	}
	k.largest = slices.Insert(k.largest, at, key)
	if len(k.largest) >= k.maxLargest {
		k.largest = k.largest[:k.maxLargest]
		k.above = k.largest[k.maxLargest-1].bytes
	}
}

func describeKey(e keyspace.Entry, class keyClass, bytes int64, chance float64) sampledKey {
	name := e.Key()
	return sampledKey{class, string(name[:min(len(name), sampleNameBytes)]), len(name), bytes, chance}
}

func (k *keySampler) reply(w *resp.Writer, cursor uint64) {
	w.Map(4)
	w.BulkString("cursor")
	w.BulkInt(int64(cursor))
	w.BulkString("totals")
	w.Array(len(k.totals))
	for _, t := range k.totals {
		w.Array(4)
		t.keyClass.write(w)
		w.Int(t.bytes)
		w.Int(t.keys)
	}
	w.BulkString("sample")
	writeSampledKeys(w, k.sample)
	w.BulkString("largest")
	writeSampledKeys(w, k.largest)
}

func (k keyClass) write(w *resp.Writer) {
	w.BulkString(k.typ)
	if k.volatile {
		w.Int(1)
	} else {
		w.Int(0)
	}
}

func writeSampledKeys(w *resp.Writer, keys []sampledKey) {
	w.Array(len(keys))
	for _, key := range keys {
		w.Array(6)
		key.keyClass.write(w)
		w.Int(key.bytes)
		w.BulkString(key.name)
		w.Int(int64(key.length))
		w.Double(key.chance)
	}
}
