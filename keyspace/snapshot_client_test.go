package keyspace

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"clusternode/object"
	"clusternode/slots"
)

// snapClient is one client; its keys are few, so that they are often changed.
type snapClient struct {
	ks    *Keyspace
	t     *testing.T
	r     *rand.Rand
	x     *Executor
	evict *Evictor
	id    uint64
}

func (c *snapClient) must(err error) {
	if err != nil {
		c.t.Error(err)
	}
}

func (c *snapClient) text(most int) []byte {
	b := make([]byte, c.r.IntN(most)+1)
	for i := range b {
		b[i] = byte(c.r.Uint32())
	}
	return b
}

func (c *snapClient) value() []byte {
	switch c.r.IntN(100) {
	case 0:
		return c.text(200_000)
	case 1, 2:
		return c.text(30_000)
	}
	return c.text(200)
}

func (c *snapClient) key() []byte {
	if c.r.IntN(3) == 0 { // a slot with many
		return fmt.Appendf(nil, "{tag}%d", c.r.IntN(400))
	}
	return fmt.Appendf(nil, "key%d", c.r.IntN(500))
}

func (c *snapClient) db() int {
	return [...]int{0, 1, 2, 3, pinnedTenant.DB(0), pinnedTenant.DB(15), shardedTenant.DB(1)}[c.r.IntN(7)]
}

func (c *snapClient) step() {
	if c.r.IntN(600) == 0 {
		c.whole()
		return
	}
	if c.r.IntN(40) == 0 {
		c.evict.Evict(&EvictRules{Policy: AllKeysRandom, Lazy: true}, unixMillis(), false)
		c.evict.FreeLater()
		return
	}
	key, db := c.key(), c.db()
	s, hash := c.ks.Pinning().Of(db, key), c.ks.Hash(key)
	c.x.LockSlot(s)
	defer c.ks.Unlock(s)
	if slots.TenantOf(db).Pinned() && c.r.IntN(500) == 0 {
		c.ks.FlushDB(db, true)
	}
	p := c.ks.Part(db, s)
	c.change(p, hash, key)
}

// change does something to a key, whose slot is locked.
func (c *snapClient) change(p *Part, hash uint64, key []byte) {
	switch n := c.r.IntN(100); {
	case n < 20:
		var at int64
		if c.r.IntN(5) == 0 {
			at = unixMillis() + int64(c.r.IntN(200)) - 5
		}
		_, err := p.Put(hash, key, TypeString, EncRaw, c.value(), at, at != 0, 0)
		c.must(err)
	case n < 32:
		if e := p.Find(hash, key); e.Exists() && e.Type() == TypeString {
			c.inPlace(p, hash, key, e)
		}
	case n < 40:
		if e := p.Find(hash, key); e.Exists() {
			e.TouchLRU(c.r.Uint32())
		}
	case n < 44:
		_, err := p.SetExpire(hash, key, unixMillis()+int64(c.r.IntN(500)))
		c.must(err)
	case n < 48:
		p.Persist(hash, key)
	case n < 54:
		p.Remove(hash, key)
	case n < 55:
		p.RemoveExpired(hash, key)
	case n < 58:
		c.move(p, hash, key)
	case n == 58 && c.r.IntN(40) == 0:
		p.Clear()
	default:
		c.collection(p, hash, key)
	}
}

// inPlace changes a string where it is.
func (c *snapClient) inPlace(p *Part, hash uint64, key []byte, e Entry) {
	switch c.r.IntN(3) {
	case 0:
		_, err := p.Grow(hash, key, TypeString, EncRaw, 0, len(e.Value())+c.r.IntN(100))
		c.must(err)
	case 1:
		from := c.r.IntN(len(e.Value()))
		part := min(c.r.IntN(3000), len(e.Value())-from)
		e = p.OwnRange(hash, key, e, from, part)
		for i := range part {
			e.Value()[from+i]++
		}
	default:
		e = p.Own(hash, key, e)
		e.TouchLRU(c.r.Uint32())
		e.Value()[c.r.IntN(len(e.Value()))]++
	}
}

func (c *snapClient) move(p *Part, hash uint64, key []byte) {
	to := []byte("{" + string(key) + "}moved")
	if string(key[:4]) == "{tag" {
		to = []byte("{tag}moved")
	}
	if p.Find(hash, key).Exists() && slots.Of(to) == p.slot {
		c.must(p.Move(hash, key, p, c.ks.Hash(to), to))
	}
}

// collection makes or changes a value of some type.
func (c *snapClient) collection(p *Part, hash uint64, key []byte) {
	t := Type(c.r.IntN(5) + 1)
	cell, ok := p.Open(hash, key)
	if ok && cell.Entry().Type() != t {
		if c.r.IntN(10) > 0 {
			t = cell.Entry().Type()
		} else {
			p.Remove(hash, key)
			ok = false
		}
	}
	switch t {
	case TypeHash:
		c.hash(p, &cell, ok, hash, key)
	case TypeSet:
		c.set(p, &cell, ok, hash, key)
	case TypeZSet:
		c.zset(p, &cell, ok, hash, key)
	case TypeList:
		c.list(p, &cell, ok, hash, key)
	case TypeStream:
		c.stream(p, &cell, ok, hash, key)
	}
}

func (c *snapClient) put(p *Part, hash uint64, key []byte, t Type, enc Encoding, v []byte) {
	_, err := p.Put(hash, key, t, enc, v, 0, false, 0)
	c.must(err)
}

func (c *snapClient) hash(p *Part, cell *Cell, ok bool, hash uint64, key []byte) {
	lim := object.HashLimits{Entries: 20, Value: 64}
	field := func() []byte { return fmt.Appendf(nil, "field%d", c.r.IntN(300)) }
	at := func() int64 {
		if c.r.IntN(3) == 0 {
			return unixMillis() + int64(c.r.IntN(300))
		}
		return 0
	}
	if !ok {
		b := object.NewHashBuilder(p.Space(), nil, c.r.IntN(2) == 0)
		for range c.r.IntN(300) + 1 {
			_, err := b.Hash.Set(field(), c.value(), at(), lim)
			c.must(err)
		}
		enc, v := b.Value()
		c.put(p, hash, key, TypeHash, enc, v)
		return
	}
	h := object.OpenHash(cell)
	for range c.r.IntN(10) {
		if c.r.IntN(3) == 0 && h.Len() > 1 {
			_, err := h.Delete(field())
			c.must(err)
			continue
		}
		_, err := h.Set(field(), c.text(100), at(), lim)
		c.must(err)
	}
	cell.MarkFields()
	if h.Len() == 0 {
		p.Remove(hash, key)
	}
}

func (c *snapClient) set(p *Part, cell *Cell, ok bool, hash uint64, key []byte) {
	lim := object.SetLimits{Intset: 20, Listpack: 20, Value: 64}
	member := func() []byte {
		if c.r.IntN(2) == 0 {
			return fmt.Append(nil, c.r.IntN(1000))
		}
		return fmt.Appendf(nil, "member%d", c.r.IntN(400))
	}
	if !ok {
		m := member()
		enc, v := object.SetOfOne(nil, m, lim)
		c.put(p, hash, key, TypeSet, enc, v)
		*cell, _ = p.Open(hash, key)
	}
	s := object.OpenSet(cell)
	for range c.r.IntN(60) {
		_, err := s.Add(member(), &lim)
		c.must(err)
	}
	for range c.r.IntN(20) {
		if s.Len() > 1 {
			_, err := s.Remove(member())
			c.must(err)
		}
	}
	if s.Len() == 0 {
		p.Remove(hash, key)
	}
}

func (c *snapClient) zset(p *Part, cell *Cell, ok bool, hash uint64, key []byte) {
	lim := object.ZSetLimits{Entries: 20, Value: 64}
	member := func() []byte { return fmt.Appendf(nil, "member%d", c.r.IntN(400)) }
	if !ok {
		enc, v := object.EmptyZSet(nil, member(), 1, lim)
		c.put(p, hash, key, TypeZSet, enc, v)
		*cell, _ = p.Open(hash, key)
	}
	z := object.OpenZSet(cell)
	for range c.r.IntN(60) + 1 {
		m := member()
		old, there := z.Score(m)
		switch {
		case !there:
			c.must(z.Insert(m, float64(c.r.IntN(1000)), lim))
		case c.r.IntN(3) == 0 && z.Len() > 1:
			_, err := z.Remove(m)
			c.must(err)
		default:
			c.must(z.SetScore(m, old, float64(c.r.IntN(1000))))
		}
	}
}

func (c *snapClient) list(p *Part, cell *Cell, ok bool, hash uint64, key []byte) {
	lim := object.ListLimits{Fill: 10}
	if !ok {
		elems := [][]byte{c.text(50)}
		enc, size := object.NewList(elems, lim)
		var err error
		*cell, err = p.Create(hash, key, TypeList, enc, size, 0)
		c.must(err)
		_, err = object.InitList(cell, false, elems, lim)
		c.must(err)
	}
	l := object.OpenList(cell)
	for range c.r.IntN(50) {
		elem := c.text(100)
		switch n := c.r.IntN(10); {
		case n < 5:
			c.must(l.Grow(elem, lim))
			c.must(l.Push(n%2 == 0, [][]byte{elem}, lim))
		case n < 7 && l.Len() > 1:
			c.must(l.Pop(n%2 == 0))
		case n == 7:
			c.must(l.Grow(elem, lim))
			c.must(l.Insert(c.r.IntN(l.Len()), true, elem, lim))
		case n == 8 && l.Len() > 3:
			c.must(l.Remove(1, 2))
		case n == 9:
			c.must(l.Grow(elem, lim))
			c.must(l.Set(c.r.IntN(l.Len()), elem, lim))
		}
	}
}

func (c *snapClient) stream(p *Part, cell *Cell, ok bool, hash uint64, key []byte) {
	if !ok {
		var err error
		*cell, err = p.Create(hash, key, TypeStream, EncStream, object.StreamSize, 0)
		c.must(err)
		object.InitStream(cell.Value())
	}
	s := object.OpenStream(cell)
	for range c.r.IntN(30) {
		id, _ := s.LastID().Next()
		c.must(s.Append(id, [][]byte{[]byte("field"), c.text(100)}, object.StreamLimits{Bytes: 1000, Entries: 20}))
	}
	if _, err := s.CreateGroup([]byte("group"), object.StreamID{}, 0); err != nil {
		c.must(err)
	}
	g, _, err := s.OpenGroup([]byte("group"))
	c.must(err)
	n, _, err := g.OpenConsumer(fmt.Append(nil, c.r.IntN(5)), int64(c.r.IntN(100)))
	c.must(err)
	n.SetSeen(int64(c.r.IntN(1000)))
	for range c.r.IntN(5) {
		c.id++
		c.must(g.Assign(&n, object.StreamPending{ID: object.StreamID{MS: 1, Seq: c.id % 100}, Time: int64(c.id)}))
	}
	_, err = g.Acknowledge(object.StreamID{MS: 1, Seq: uint64(c.r.IntN(100))})
	c.must(err)
	_, err = s.Delete(object.StreamID{Seq: uint64(c.r.IntN(100))})
	c.must(err)
	if c.r.IntN(10) == 0 {
		_, err = s.Trim(object.StreamTrim{MaxLen: 50})
		c.must(err)
	}
}

// whole does something to whole databases.
func (c *snapClient) whole() {
	n := c.r.IntN(12)
	if n >= 10 {
		c.x.Leave()
		defer c.x.Enter()
		if n == 10 {
			c.ks.Evacuate()
		} else {
			c.ks.ExpireNow(unixMillis())
		}
		return
	}
	var st *Staged
	if n == 0 {
		st = c.ks.Stage()
		for range 500 {
			key, db := c.key(), c.db()
			p := st.Part(db, c.ks.Pinning().Of(db, key))
			_, err := p.Put(c.ks.Hash(key), key, TypeString, EncRaw, c.value(), 0, false, 0)
			c.must(err)
			if c.r.IntN(10) == 0 {
				c.collection(p, c.ks.Hash(key), key)
			}
		}
	}
	c.x.Exclusive(func() {
		switch n {
		case 0:
			c.ks.Install(st)
		case 1:
			c.ks.FlushAll(true)
		case 2, 3:
			c.ks.FlushDB(c.db(), true)
			c.ks.DropUnused(pinnedTenant)
			c.ks.DropUnused(shardedTenant)
		default:
			c.ks.SwapDB(c.r.IntN(4), c.r.IntN(4))
		}
	})
}
