package digest

import (
	"bytes"
	"math"

	"github.com/zeebo/xxh3"

	"clusternode/internal/datatype"
	"clusternode/internal/encoding/hll"
	"clusternode/internal/encoding/intset"
	"clusternode/internal/listpack"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/resp"
)

// Summary describes the content of a key in constant space. The unsigned fields are hashes.
type Summary struct {
	Type      string `json:"type"`
	ExpireAt  int64  `json:"expire"` // Unix milliseconds, or -1
	Size      int64  `json:"size"`   // bytes of a string, elements of a collection, 0 for a registered type
	Value     uint64 `json:"value"`
	FieldTTLs uint64 `json:"field_ttls,omitempty"`

	StreamIDs   uint64 `json:"ids,omitempty"`
	Groups      uint64 `json:"groups,omitempty"`
	Consumers   uint64 `json:"consumers,omitempty"`
	Deliveries  uint64 `json:"deliveries,omitempty"`
	EntriesRead uint64 `json:"read,omitempty"`
	IdmpLimits  uint64 `json:"idmp,omitempty"`
}

// Sum hashes all fields.
func (s *Summary) Sum() uint64 {
	sum := mix(mix(xxh3.HashString(s.Type), uint64(s.ExpireAt)), mix(s.Value+s.FieldTTLs, uint64(s.Size)))
	if s.Type == "stream" {
		for _, part := range [...]uint64{s.StreamIDs, s.Groups, s.Consumers, s.Deliveries, s.EntriesRead, s.IdmpLimits} {
			sum = mix(sum, part)
		}
	}
	return sum
}

// mix combines two numbers. A change of either one changes the result, so that sums of results do not cancel out.
func mix(a, b uint64) uint64 {
	const odd = 0x9e3779b97f4a7c15 // 2^64 divided by the golden ratio
	x := (a+1)*odd + b
	x = (x ^ x>>32) * odd
	x = (x ^ x>>29) * odd
	return x ^ x>>32
}

func mixID(a uint64, id object.StreamID) uint64 { return mix(mix(a, id.MS), id.Seq) }

func hashInt(n int64) uint64 { return mix(0, uint64(n)) }

// hashText agrees with hashInt, so that encodings that store integers need not format them.
func hashText(text []byte) uint64 {
	if len(text) > 0 && text[0] <= '9' {
		if n, ok := resp.ParseInt(text); ok {
			return hashInt(n)
		}
	}
	return xxh3.Hash(text)
}

func hashPacked(v listpack.Value) uint64 {
	if v.IsInt {
		return hashInt(v.N)
	}
	return hashText(v.S)
}

// hasher summarizes one key after the other. The hashes of elements are added, with their positions if those matter.
type hasher struct {
	Summary
	now       int64
	registers [hll.Registers]byte
}

// read fills the Summary, and reports false for a key that has expired.
func (h *hasher) read(r *keyspace.Record) (exists bool) {
	h.Summary = Summary{ExpireAt: -1}
	if r.HasExpire {
		if r.ExpireAt <= h.now {
			return false
		}
		h.ExpireAt = r.ExpireAt
	}
	switch r.Type {
	case object.TypeString:
		h.readString(r.Value)
	case object.TypeList:
		h.readList(r)
	case object.TypeSet:
		h.readSet(r)
	case object.TypeZSet:
		h.readSortedSet(r)
	case object.TypeHash:
		h.readHash(r)
		return h.Size > 0
	case object.TypeStream:
		h.readStream(r)
	default:
		t := datatype.Of(r.Type, r.Value)
		h.Type = t.Name
		t.Digest(h, datatype.ValueOf(r.Space, r.Enc, r.Value))
	}
	return true
}

func (h *hasher) readString(value []byte) {
	h.Type = "string"
	if bytes.HasPrefix(value, []byte("HYLL")) && hll.Valid(value) {
		add := func(group int, registers uint64) { h.Value += mix(uint64(group), registers) }
		if hll.EachGroup(value, &h.registers, add) {
			h.Size = hll.Registers
			return
		}
	}
	h.Size = int64(len(value))
	h.Value = xxh3.Hash(value)
}

func (h *hasher) readList(r *keyspace.Record) {
	h.Type = "list"
	if r.Enc == object.EncListpack {
		h.readPackedList(r.Value)
		return
	}
	for node := range rdb.Nodes(r.Space, rdb.Value{Type: r.Type, Enc: r.Enc, Bytes: r.Value}) {
		if node.Plain {
			h.Value += mix(uint64(h.Size), hashText(node.Bytes))
			h.Size++
		} else {
			h.readPackedList(node.Bytes)
		}
	}
}

func (h *hasher) readPackedList(lp []byte) {
	sum, size := h.Value, h.Size
	for pos := listpack.HeaderSize; pos < len(lp)-1; size++ {
		var element uint64
		element, pos = hashAt(lp, pos)
		sum += mix(uint64(size), element)
	}
	h.Value, h.Size = sum, size
}

func (h *hasher) readSet(r *keyspace.Record) {
	h.Type = "set"
	if r.Enc == object.EncIntset {
		h.Size = int64(intset.Len(r.Value))
		var sum uint64
		for i := range int(h.Size) {
			sum += hashInt(intset.At(r.Value, i))
		}
		h.Value = sum
		return
	}
	s := object.SetOf(r.Space, r.Enc, r.Value)
	it := s.Iter()
	for it.Next() {
		h.Value += hashText(it.Member())
		h.Size++
	}
}

func (h *hasher) readSortedSet(r *keyspace.Record) {
	h.Type = "zset"
	if r.Enc == object.EncListpack {
		for pos := listpack.HeaderSize; pos < len(r.Value)-1; {
			member, next := hashAt(r.Value, pos)
			h.addMember(member, scoreOf(listpack.Get(r.Value, next)))
			pos = next + listpack.Size(r.Value, next)
		}
		return
	}
	z := object.ZSetOf(r.Space, r.Enc, r.Value)
	it := z.At(0)
	for ; it.Valid(); it.Next() {
		h.addMember(hashText(it.Member()), it.Score())
	}
}

func (h *hasher) addMember(member uint64, score float64) {
	if score == 0 { // some encodings drop the sign of -0
		score = 0
	}
	h.Value += mix(member, math.Float64bits(score))
	h.Size++
}

func (h *hasher) readHash(r *keyspace.Record) {
	h.Type = "hash"
	if r.Enc == object.EncListpack { // it has no field TTLs
		for pos := listpack.HeaderSize; pos < len(r.Value)-1; h.Size++ {
			var field, value uint64
			field, pos = hashAt(r.Value, pos)
			value, pos = hashAt(r.Value, pos)
			h.Value += mix(field, value)
		}
		return
	}
	fields := object.HashOf(r.Space, r.Enc, r.Value)
	it := fields.At(0)
	for ; it.Valid(); it.Next() {
		field := hashText(it.Field())
		if at := it.ExpireAt(); at > h.now {
			h.FieldTTLs += mix(field, uint64(at))
		} else if at != 0 {
			continue
		}
		h.Value += mix(field, hashText(it.Value()))
		h.Size++
	}
}

// readStream leaves out idle times and the IDs that idempotent XADD remembers, which depend on a node's clock.
func (h *hasher) readStream(r *keyspace.Record) {
	h.Type = "stream"
	s := object.StreamOf(r.Space, r.Value)
	h.StreamIDs = mixID(mixID(s.Added(), s.LastID()), s.MaxDeletedID())
	if l, own := s.IdmpLimits(); own && l != object.DefaultIdmpLimits { // an RDB file need not keep the default ones
		h.IdmpLimits = mix(uint64(l.Duration), uint64(l.MaxSize))
	}
	it := s.Iter(object.StreamID{}, object.MaxStreamID, false)
	for it.Next() {
		h.Value = mixID(h.Value, it.ID)
		h.Size++
		for range it.Fields() {
			name, value := it.Field()
			h.Value = mix(h.Value, mix(hashPacked(name), hashPacked(value)))
		}
	}
	s.EachGroup(h.readGroup)
}

func (h *hasher) readGroup(g *object.StreamGroup) bool {
	group := xxh3.Hash(g.Name())
	h.Groups += mixID(group, g.LastID())
	h.EntriesRead += mix(group, uint64(g.Read()))
	g.EachConsumer(func(c *object.StreamConsumer) bool {
		h.Consumers += mix(group, xxh3.Hash(c.Name()))
		return true
	})
	g.EachPending(object.StreamID{}, func(p object.StreamPending) bool {
		entry := mixID(group, p.ID)
		var owner uint64
		if !p.Nacked() {
			owner = xxh3.Hash(g.ConsumerName(p.Consumer))
		}
		h.Groups += mix(entry, owner)
		h.Deliveries += mix(entry, p.Count)
		return true
	})
	return true
}

// Mix implements datatype.Digest.
func (h *hasher) Mix(element []byte) { h.Value = mix(h.Value, xxh3.Hash(element)) }

// Add implements datatype.Digest.
func (h *hasher) Add(name, value []byte) { h.Value += mix(xxh3.Hash(name), xxh3.Hash(value)) }

// AcrossServers asks a type to leave out what differs between servers that ran the same commands.
func (*hasher) AcrossServers() {}

// WithRules asks a time series for its compaction rules.
func (*hasher) WithRules() {}
