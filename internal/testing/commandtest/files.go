package commandtest

import (
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/slots"
)

// keySink is a writer of keys, whatever it makes of them.
type keySink interface{ Key(rdb.Entry) error }

// WriteKeys writes all keys; selectDB begins a database that has some.
func (n *Node) WriteKeys(w keySink, selectDB func(db int) error) {
	n.Executor.Exclusive(func() {
		for db := range n.KS.Databases() {
			if n.KS.DBSize(db) == 0 {
				continue
			}
			require.NoError(n.T, selectDB(db))
			for s := range slots.Slot(slots.Count) {
				writePart(n.T, w, n.KS.Part(db, s))
			}
		}
	})
}

func writePart(t testing.TB, w keySink, p *keyspace.Part) {
	for cursor, more := uint64(0), p.Len() > 0; more; more = cursor != 0 {
		cursor, _ = p.Scan(cursor, core.ScanStep, func(e keyspace.Entry) {
			at, _ := core.ExpireTime(e)
			require.NoError(t, w.Key(rdb.Entry{Key: e.Key(), Value: core.ValueOf(e), Space: p.Space(), ExpireAt: at, Idle: -1, Freq: -1}))
		})
	}
}

// StageFile reads a file into staged databases.
func StageFile(r *rdb.FileReader, ks *keyspace.Keyspace, lim *rdb.Limits) (*keyspace.Staged, error) {
	st := ks.Stage()
	for {
		it, err := r.Next()
		if err == io.EOF {
			return st, nil
		}
		if err == nil && it.Kind == rdb.ItemKey {
			err = stageKey(r, ks, st, it, lim)
		}
		if err != nil {
			st.Discard()
			return nil, err
		}
	}
}

func stageKey(r *rdb.FileReader, ks *keyspace.Keyspace, st *keyspace.Staged, it rdb.Item, lim *rdb.Limits) error {
	p := st.Part(it.DB, slots.Of(it.Name))
	v, err := r.Value(p.Space(), lim)
	if err != nil {
		return err
	}
	if v.Type == object.TypeString {
		v.Enc = core.StringEncoding(v.Bytes)
	}
	hash := ks.Hash(it.Name)
	if p.Find(hash, it.Name).Exists() {
		v.Free(p.Space())
		return fmt.Errorf("key %q occurs twice", it.Name)
	}
	if _, err = p.Put(hash, it.Name, v.Type, v.Enc, v.Bytes, it.ExpireAt, it.HasExpire, 0); err != nil {
		v.Free(p.Space())
	}
	return err
}

// LoadFile puts what is in a file in the place of all data.
func (n *Node) LoadFile(r io.Reader) {
	st, err := StageFile(rdb.NewFileReader(r), n.KS, core.RDBLimits(n.Ctx.Env))
	require.NoError(n.T, err)
	n.Executor.Exclusive(func() { n.KS.Install(st) })
}

// memoryFiles is Files without a file: every value is written as an RDB has it and
// replaced by what is read from that.
type memoryFiles struct{ c *core.Ctx }

func (memoryFiles) Save() error { return nil }

func (memoryFiles) LoadAOF() error { return errors.New("there is no append only file") }

func (f memoryFiles) Reload(bool, bool) error {
	r := reloader{c: f.c, limits: core.RDBLimits(f.c.Env)}
	for db := range f.c.KS.Databases() {
		if f.c.KS.DBSize(db) == 0 {
			continue
		}
		for s := range slots.Slot(slots.Count) {
			if err := r.part(f.c.KS.Part(db, s)); err != nil {
				return err
			}
		}
	}
	return nil
}

type reloader struct {
	c      *core.Ctx
	limits *rdb.Limits
	keys   []byte // of the partition, one behind the other
	ends   []int
	buf    []byte
}

func (r *reloader) part(p *keyspace.Part) error {
	r.keys, r.ends = r.keys[:0], r.ends[:0]
	for cursor, done := uint64(0), p.Len() == 0; !done; {
		cursor, done = p.Scan(cursor, core.ScanStep, func(e keyspace.Entry) {
			r.keys = append(r.keys, e.Key()...)
			r.ends = append(r.ends, len(r.keys))
		})
	}
	at := 0
	for _, end := range r.ends {
		if err := r.key(p, r.keys[at:end]); err != nil {
			return err
		}
		at = end
	}
	return nil
}

func (r *reloader) key(p *keyspace.Part, key []byte) error {
	hash := r.c.KS.Hash(key)
	e := p.Find(hash, key)
	if core.IsExpired(r.c, e) {
		p.Remove(hash, key)
		p.Changed(hash, key)
		return nil
	}
	r.buf = rdb.AppendPayload(r.buf[:0], p.Space(), core.ValueOf(e), core.DumpOptions(r.c))
	in, err := rdb.OpenPayload(r.buf, false)
	if err != nil {
		return err
	}
	v, err := in.Value(p.Space(), r.limits)
	if err != nil {
		return err
	}
	if v.Type == object.TypeString {
		v.Enc = core.StringEncoding(v.Bytes)
	}
	at, has := core.ExpireTime(e)
	if _, err := p.Put(hash, key, v.Type, v.Enc, v.Bytes, at, has, e.LRU()); err != nil {
		v.Free(p.Space())
		return err
	}
	p.Changed(hash, key)
	return nil
}
