package server

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/crc64"
	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/rdb"
	"clusternode/slots"
)

// sinkFunc is a sink.
type sinkFunc func(b []byte) (int, error)

func (f sinkFunc) Write(b []byte) (int, error) { return f(b) }

// contents is what an RDB has: keys, with their databases, expiries and values.
func contents(t testing.TB, n *testNode, file []byte) map[string]string {
	st := n.s.ks.Stage()
	defer st.Discard()
	out := map[string]string{}
	r := rdb.NewFileReader(bytes.NewReader(file))
	for {
		it, err := r.Next()
		if err == io.EOF {
			return out
		}
		require.NoError(t, err)
		if it.Kind != rdb.ItemKey {
			continue
		}
		name := fmt.Sprintf("%d %s", it.DB, it.Name)
		require.NotContains(t, out, name)
		space := st.Part(0, slots.Of(it.Name)).Space()
		v, err := r.Value(space, n.s.snaps.Limits())
		require.NoError(t, err)
		out[name] = fmt.Sprintf("%d %x", it.ExpireAt, crc64.Update(0, rdb.AppendPayload(nil, space, v, rdb.Options{})))
		v.Free(space)
	}
}

// here is the RDB of the data of this moment; the world is stopped.
func (n *testNode) here(t testing.TB) []byte {
	require.NoError(t, n.s.snaps.SaveUnderGate())
	file, err := os.ReadFile(n.s.cfg.Path("dbfilename"))
	require.NoError(t, err)
	return file
}

// disturb changes everything for as long as the function says.
func (n *testNode) disturb(ttl string, going func() bool) (stopped *sync.WaitGroup) {
	stopped = new(sync.WaitGroup)
	for g := range 3 {
		c := n.dial()
		stopped.Go(func() {
			for i := 0; going(); i++ {
				id := fmt.Sprint(g*1000 + i%700)
				c.send("SET", "string"+id, strings.Repeat(id, i%50))
				c.send("HSET", "bighash", id, fmt.Sprint(i))
				c.send("LPUSH", "biglist", id)
				c.send("RPOP", "biglist")
				c.send("SADD", "bigset", id)
				c.send("SPOP", "bigset")
				c.send("ZINCRBY", "bigzset", "1.5", id)
				c.send("XADD", "stream", "*", "f", id)
				c.send("PEXPIRE", "string"+id, ttl)
				c.send("SELECT", fmt.Sprint(i%3))
				for range 10 {
					c.read()
				}
				if i%100 == 50 && g == 0 {
					c.do("FLUSHALL")
				}
				if i%100 == 75 && g == 1 {
					c.do("SWAPDB", "0", "1")
				}
			}
		})
	}
	return stopped
}

// TestSnapshotIsOfItsStart: whatever happens meanwhile.
func TestSnapshotIsOfItsStart(t *testing.T) {
	testrun.Tier2(t)
	onBothPaths(t, func(t *testing.T, start func(directives ...string) *testNode) {
		n := start()
		n.dial().fill()
		var over atomic.Bool
		stopped := n.disturb("20", func() bool { return !over.Load() })
		for range repeats(4, 12) {
			var want []byte
			var got bytes.Buffer
			done := make(chan error, 1)
			n.s.snaps.Request(&snapshot.Request{
				Begin: func(snapshot.Start) { want = n.here(t) },
				Sink: sinkFunc(func(b []byte) (int, error) {
					time.Sleep(2 * time.Millisecond) // somebody slow
					return got.Write(b)
				}),
				Done: func(err error) { done <- err },
			})
			require.NoError(t, <-done)
			require.Equal(t, contents(t, n, want), contents(t, n, got.Bytes()))
		}
		over.Store(true)
		stopped.Wait()
	})
}

// wanting is one request of the tests below.
type wanting struct {
	r     snapshot.Request
	began atomic.Int32
	got   bytes.Buffer
	end   chan error
}

func wanted(form snapshot.Form, write func(b []byte) error) *wanting {
	a := &wanting{end: make(chan error, 2)}
	a.r = snapshot.Request{
		Form: form, Begin: func(snapshot.Start) { a.began.Add(1) }, Done: func(err error) { a.end <- err },
		Sink: sinkFunc(func(b []byte) (int, error) {
			if err := write(b); err != nil {
				return 0, err
			}
			return a.got.Write(b)
		}),
	}
	return a
}

// TestSnapshotsAreShared: who waits for the same gets the same snapshot; an error of
// one is no error of the others.
func TestSnapshotsAreShared(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, !haveLoops)
	n.dial().fill()
	gate := make(chan struct{})
	plain := func([]byte) error { return nil }
	first := wanted(snapshot.Form{}, func([]byte) error { <-gate; return nil })
	n.s.snaps.Request(&first.r)
	poll.Until(t, func() bool { return first.began.Load() == 1 })
	require.True(t, n.s.snaps.Running())

	broken := errors.New("broken")
	a, b := wanted(snapshot.Form{}, plain), wanted(snapshot.Form{}, plain)
	bad := wanted(snapshot.Form{}, func([]byte) error { return broken })
	old := wanted(snapshot.Form{Version: 10}, plain)
	none := wanted(snapshot.Form{NoKeys: true}, plain)
	unwanted := wanted(snapshot.Form{}, plain)
	for _, x := range []*wanting{a, bad, old, b, none, unwanted} {
		n.s.snaps.Request(&x.r)
	}
	n.s.snaps.Cancel(&unwanted.r)
	require.Equal(t, snapshot.ErrCanceled, <-unwanted.end)
	var file atomic.Value
	fileEnd := make(chan error, 1)
	n.s.snaps.RequestFile(&snapshot.FileRequest{Done: func(path string, err error) { file.Store(path); fileEnd <- err }})
	close(gate)
	require.NoError(t, <-first.end)
	require.NoError(t, <-a.end)
	require.NoError(t, <-b.end)
	require.NoError(t, <-fileEnd)
	require.Equal(t, broken, <-bad.end)
	require.NoError(t, <-old.end)
	require.NoError(t, <-none.end)
	require.Equal(t, n.s.cfg.Path("dbfilename"), file.Load())
	require.Equal(t, a.got.Bytes(), b.got.Bytes())
	require.Equal(t, "REDIS0010", string(old.got.Bytes()[:9]))
	require.Equal(t, "REDIS0011", string(a.got.Bytes()[:9]))
	require.Less(t, none.got.Len(), 300)
	poll.Until(t, func() bool { return !n.s.snaps.Running() })
	require.Equal(t, contents(t, n, a.got.Bytes()), contents(t, n, old.got.Bytes()))
	require.Equal(t, int32(1), a.began.Load())
	require.Zero(t, unwanted.began.Load())
}

// TestSnapshotNobodyWants: it ends when the last one has gone, and the next begins.
func TestSnapshotNobodyWants(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, !haveLoops)
	n.dial().fill()
	stuck := make(chan struct{})
	a := wanted(snapshot.Form{}, func([]byte) error { <-stuck; return nil })
	n.s.snaps.Request(&a.r)
	poll.Until(t, func() bool { return a.began.Load() == 1 })
	n.s.snaps.Cancel(&a.r)
	b := wanted(snapshot.Form{}, func([]byte) error { return nil })
	n.s.snaps.Request(&b.r)
	close(stuck)
	require.Equal(t, snapshot.ErrCanceled, <-a.end)
	require.NoError(t, <-b.end)
}

// TestSnapshotsEndWithTheNode: Close waits for nobody, and everybody is told.
func TestSnapshotsEndWithTheNode(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, !haveLoops)
	c := n.dial()
	c.fill()
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "rdb-key-save-delay", "1000000"))
	require.Equal(t, "+Background saving started", c.do("BGSAVE"))
	r := wanted(snapshot.Form{Version: 10}, func([]byte) error { return nil })
	n.s.snaps.Request(&r.r)
	n.s.Close()
	require.Equal(t, errtext.ErrStopping, <-r.end)
	late := wanted(snapshot.Form{}, func([]byte) error { return io.EOF })
	n.s.snaps.Request(&late.r)
	require.Equal(t, errtext.ErrStopping, <-late.end)
}

// TestBgsaveInside: of a transaction, and twice.
func TestBgsaveInside(t *testing.T) {
	t.Parallel()
	n := startNode(t, !haveLoops)
	c := n.dial()
	c.do("SET", "a", "1")
	require.Equal(t, "-ERR syntax error", c.do("BGSAVE", "NOW"))
	require.Equal(t, "-ERR syntax error", c.do("BGSAVE", "SCHEDULE", "x"))
	c.send("MULTI")
	c.send("BGSAVE")
	c.send("SET", "a", "2")
	c.send("EXEC")
	for _, want := range []string{"+OK", "+QUEUED", "+QUEUED", "*[+Background saving scheduled +OK]"} {
		require.Equal(t, want, c.read())
	}
	poll.Equal(t, "0", func() string { return c.infoField("rdb_bgsave_in_progress") })
	require.Equal(t, "0", c.infoField("rdb_changes_since_last_save"))
	require.Equal(t, "+Background saving started", c.do("BGSAVE", "SCHEDULE"))
	poll.Equal(t, "0", func() string { return c.infoField("rdb_bgsave_in_progress") })
	require.Equal(t, "-ERR Command not allowed inside a transaction", func() string { c.do("MULTI"); defer c.do("DISCARD"); return c.do("SAVE") }())
}

// TestSaveRules: a file is written when enough has changed for long enough.
func TestSaveRules(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, !haveLoops, "--save", "3600 3")
	c := n.dial()
	last := c.do("LASTSAVE")
	c.do("MSET", "a", "1", "b", "2", "c", "3")
	require.Equal(t, "3", c.infoField("rdb_changes_since_last_save"))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "save", "1 3"))
	poll.Equal(t, "0", func() string { return c.infoField("rdb_changes_since_last_save") })
	require.NotEqual(t, last, c.do("LASTSAVE"))
	require.FileExists(t, n.s.cfg.Path("dbfilename"))
}

// TestReload: DEBUG RELOAD with all its options.
func TestReload(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(directives ...string) *testNode) {
		n := start()
		c := n.dial()
		c.fill()
		digest := c.do("DEBUG", "DIGEST")
		require.Equal(t, "+OK", c.do("DEBUG", "RELOAD"))
		require.Equal(t, digest, c.do("DEBUG", "DIGEST"))
		require.Equal(t, "0", c.infoField("rdb_changes_since_last_save"))
		c.do("SET", "new", "1")
		c.do("SET", "string1", "other")
		require.Equal(t, "+OK", c.do("DEBUG", "RELOAD", "NOSAVE", "NOFLUSH", "MERGE"))
		require.Equal(t, `$"1"`, c.do("GET", "new"))
		require.Equal(t, `$"Redis"`, c.do("GET", "string1"))
		require.Equal(t, "-ERR Error trying to load the RDB dump, check server logs.", c.do("DEBUG", "RELOAD", "NOSAVE", "NOFLUSH"))
		require.Equal(t, "+OK", c.do("DEBUG", "RELOAD", "NOSAVE"))
		require.Equal(t, digest, c.do("DEBUG", "DIGEST"))
		require.Equal(t, "-ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.", c.do("DEBUG", "RELOAD", "x"))
		c.send("MULTI")
		c.send("DEBUG", "RELOAD")
		c.send("DBSIZE")
		c.send("EXEC")
		for _, want := range []string{"+OK", "+QUEUED", "+QUEUED", "*[+OK :15]"} {
			require.Equal(t, want, c.read())
		}
		require.Equal(t, digest, c.do("DEBUG", "DIGEST"))
	})
}

// TestReloadAmongOthers: it stops the world, whatever else is going on.
func TestReloadAmongOthers(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, !haveLoops)
	c := n.dial()
	c.fill()
	var over atomic.Bool
	stopped := n.disturb("1000000", func() bool { return !over.Load() })
	for range 5 {
		require.Equal(t, "+OK", c.do("DEBUG", "RELOAD"))
		c.send("BGSAVE")
		require.Contains(t, c.read(), "ackground sav")
	}
	over.Store(true)
	stopped.Wait()
	digest := c.do("DEBUG", "DIGEST")
	require.Equal(t, "+OK", c.do("DEBUG", "RELOAD"))
	require.Equal(t, digest, c.do("DEBUG", "DIGEST"))
}
