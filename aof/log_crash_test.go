package aof

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

var update = flag.Bool("update", false, "write testdata anew: operations on files, and with oracles what those make of an RDB")

const crashDir = "/data/appendonlydir"

// history is a node that writes, and what it may rely on. Its data is the first so many
// of its units: commands, or transactions.
type history struct {
	t     testing.TB
	r     *rand.Rand
	d     *vfs.Disk
	l     *Log
	units []string
	first int   // operations of the disk before this life
	kept  []int // by operations since: how many units were synced then
	// waits: the increment of now counts only when it gets its base.
	waits bool
}

func newHistory(t testing.TB, seed uint64) *history {
	h := &history{t: t, r: rand.New(rand.NewPCG(seed, 0))}
	h.start(vfs.NewDisk("/data"), 0)
	return h
}

// start loads what is on a disk, where so many units are safe, and goes on with that.
func (h *history) start(d *vfs.Disk, safe int) {
	l, units, size, err := h.load(d)
	require.NoError(h.t, err)
	require.GreaterOrEqual(h.t, units, safe)
	h.d, h.l, h.units, h.waits = d, l, h.units[:units], false
	h.first, h.kept = len(d.Log()), []int{safe}
	require.NoError(h.t, l.Continue(size))
	h.synced()
}

// synced notes that all units are on the disk.
func (h *history) synced() {
	if !h.waits {
		n := len(h.d.Log()) - h.first
		for len(h.kept) <= n {
			h.kept = append(h.kept, h.kept[len(h.kept)-1])
		}
		h.kept[n] = len(h.units)
	}
}

func (h *history) keptAfter(n int) int { return h.kept[min(n-h.first, len(h.kept)-1)] }

// unit makes the next write: up to some sectors of text, or of zeros, which look like a
// hole.
func (h *history) unit() string {
	value := strings.Repeat([]string{"x", "\x00", "\x00y"}[h.r.IntN(3)], h.r.IntN(40)*h.r.IntN(40))
	name := fmt.Sprint("k", len(h.units))
	if h.r.IntN(4) == 0 {
		return cmd("MULTI") + cmd("SET", name, value) + cmd("INCR", "n") + cmd("EXEC")
	}
	return cmd("SET", name, value)
}

// write appends a unit, and syncs it or leaves it with the system. After an error it is
// written with the next one.
func (h *history) write(sync bool) error {
	h.units = append(h.units, h.unit())
	err := h.l.Append([]byte(h.units[len(h.units)-1]))
	switch {
	case err == nil && sync:
		return h.sync()
	case err == nil:
		err = h.l.Flush()
	}
	return err
}

func (h *history) sync() error {
	err := h.l.Sync()
	if err == nil {
		h.synced()
	}
	return err
}

// image is a base: the data of so many units.
func image(units int) string { return fmt.Sprint(units) + strings.Repeat(".", 1500) }

// rewrite writes a new base while units are written. listed is that of Rotate.
func (h *history) rewrite(listed, sync bool) error {
	if err := h.l.Rotate(listed); err != nil {
		return err
	}
	h.waits = !listed
	h.synced()
	from, text := h.l.Incr(), image(len(h.units))
	b, err := h.l.NewBase(true)
	if err != nil {
		return err
	}
	_, err = io.WriteString(b, text[:700])
	err = errors.Join(err, h.write(sync))
	if err == nil {
		_, err = io.WriteString(b, text[700:])
	}
	if err = b.Finish(err); err != nil {
		return err
	}
	if err = h.write(sync); err != nil {
		return err
	}
	if err = h.l.Adopt(b, from); err == nil {
		h.waits = false
		err = h.l.Sweep()
	}
	return err
}

// load does what a node does at its start. It returns how many units it has then, and
// how much of the last file counts.
func (h *history) load(d *vfs.Disk) (l *Log, units int, size int64, err error) {
	if l, err = Open(d, crashDir, testName); err != nil {
		return nil, 0, 0, err
	}
	text := ""
	files := l.Files()
	for i, f := range files {
		b, err := vfs.ReadFile(d, l.Path(f), 1<<30)
		if err != nil {
			return nil, 0, 0, err
		}
		if f.Kind == KindBase {
			if _, err := fmt.Sscan(strings.TrimRight(string(b), "."), &units); err != nil || string(b) != image(units) {
				return nil, 0, 0, fmt.Errorf("%s is damaged", f.Name)
			}
			continue
		}
		v, err := l.Verify(f, strings.NewReader(string(b)), int64(len(b)))
		if err != nil || v.Edited || v.Mismatch != nil {
			return nil, 0, 0, fmt.Errorf("%s does not match its checksums: %+v, %v", f.Name, v, err)
		}
		r := NewReader(strings.NewReader(string(b)), 0, v.Tail)
		_, err = readAll(r)
		var d *Damage
		if err != nil && (!errors.As(err, &d) || !d.Truncated || i < len(files)-1) {
			return nil, 0, 0, fmt.Errorf("%s: %w", f.Name, err)
		}
		size = r.Good() // the begin of a transaction is not loaded
		part, err := readAll(fileOf(string(b[:size])))
		require.NoError(h.t, err)
		text += part
	}
	for ; text != "" && units < len(h.units); units++ {
		rest, ok := strings.CutPrefix(text, h.units[units])
		if !ok {
			return nil, 0, 0, fmt.Errorf("unit %d is not %.100q", units, text)
		}
		text = rest
	}
	if text != "" {
		return nil, 0, 0, fmt.Errorf("too much: %.100q", text)
	}
	return l, units, size, nil
}

// check looks at one state after n operations.
func (h *history) check(n int, story string, left *vfs.Disk) {
	_, units, _, err := h.load(left)
	if err == nil && units < h.keptAfter(n) {
		err = fmt.Errorf("%d units are left of %d", units, h.keptAfter(n))
	}
	if err != nil {
		log := h.d.Log()
		h.t.Fatalf("after %s\nwith %s:\n%v", strings.Join(log[max(0, n-20):n], "\n"), story, err)
	}
}

// checkAll looks at every state after every operation of this life.
func (h *history) checkAll() {
	for n := h.first; n <= len(h.d.Log()); n++ {
		for story, left := range h.d.States(n) {
			h.check(n, story, left)
		}
	}
}

// TestCut: whenever the power goes, a node has every write that was synced, and of the
// others the first ones; of transactions all or nothing.
func TestCut(t *testing.T) {
	testrun.Tier2(t)
	for _, policy := range []string{"always", "everysec"} {
		t.Run(policy, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(4) {
				always := policy == "always"
				h := newHistory(t, seed)
				for i := range 8 {
					require.NoError(t, h.write(always || i == 4))
				}
				require.NoError(t, h.rewrite(true, always))
				require.NoError(t, h.write(always))
				require.NoError(t, h.rewrite(seed%2 == 0, always))
				require.NoError(t, h.sync())
				h.checkAll()
			}
		})
	}
}

// TestLives: a node goes on with what is left, again and again. Its disk fails now and
// then, it is killed, loses its power or ends in good order.
func TestLives(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	for seed := range uint64(60) {
		h := newHistory(t, seed)
		for range 6 {
			for range h.r.IntN(12) {
				h.act()
			}
			h.end()
		}
	}
}

// act does something, and what a node does when it fails.
func (h *history) act() {
	if h.r.IntN(5) == 0 {
		lines := []string{"create", "write appendonlydir/temp-", "sync", "rename", "syncdir", "remove"}
		h.d.Fail(lines[h.r.IntN(len(lines))], syscall.EIO, 1)
	}
	var err error
	switch n := h.r.IntN(12); {
	case n == 0 || h.waits:
		err = h.rewrite(false, h.r.IntN(2) == 0)
	case n == 1:
		err = h.rewrite(true, h.r.IntN(2) == 0)
	default:
		err = h.write(n < 6)
	}
	h.d.Heal()
	if err != nil && h.l.Broken() {
		require.NoError(h.t, h.rewrite(false, true))
	}
}

// end ends a life and begins the next one.
func (h *history) end() {
	now := len(h.d.Log())
	n := h.first + h.r.IntN(now-h.first+1)
	for seed := range uint64(20) {
		story, left := h.d.Cut(n, seed)
		h.check(n, story, left)
	}
	switch h.r.IntN(3) {
	case 0:
		_, left := h.d.Cut(n, h.r.Uint64N(20))
		h.start(left, h.keptAfter(n))
	case 1: // killed: the system has what was flushed, and so has the next process
		flushed := len(h.units)
		if h.waits || h.l.Flush() != nil {
			flushed = h.keptAfter(now)
		}
		h.start(h.d, h.keptAfter(now))
		require.GreaterOrEqual(h.t, len(h.units), flushed)
	case 2:
		require.NoError(h.t, h.l.End(Place{ID: strings.Repeat("0", 40)}))
		h.synced()
		h.start(h.d, h.keptAfter(len(h.d.Log())))
	}
}

// failsOnce is a disk of which the n-th call for names fails.
type failsOnce struct {
	*vfs.Disk
	n int
}

func (f *failsOnce) call(do func() error) error {
	if f.n--; f.n == 0 {
		return syscall.EIO
	}
	return do()
}

func (f *failsOnce) Rename(from, to string) error {
	return f.call(func() error { return f.Disk.Rename(from, to) })
}
func (f *failsOnce) Remove(name string) error {
	return f.call(func() error { return f.Disk.Remove(name) })
}
func (f *failsOnce) SyncDir(name string) error {
	return f.call(func() error { return f.Disk.SyncDir(name) })
}

// TestRewriteAfterFailure: a rewrite that failed anywhere may have left its manifest on
// the disk or not. The next one does not touch what either of them names.
func TestRewriteAfterFailure(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	for _, listed := range []bool{true, false} {
		for n := 1; ; n++ {
			h := newHistory(t, uint64(n))
			require.NoError(t, h.write(true))
			require.NoError(t, h.rewrite(true, true))
			disk := &failsOnce{h.d, n}
			h.l.fs = disk
			_ = h.rewrite(listed, true) // some steps can be done later
			if disk.n > 0 {
				break
			}
			require.NoError(t, h.rewrite(false, true))
			h.checkAll()
		}
	}
}

// TestFolderOfBefore: a process that was killed, or another program, may have made the
// folder without bringing its name to the disk.
func TestFolderOfBefore(t *testing.T) {
	d := vfs.NewDisk("/data")
	require.NoError(t, d.Mkdir(crashDir))
	h := &history{t: t, r: rand.New(rand.NewPCG(1, 1))}
	h.start(d, 0)
	require.NoError(t, h.write(true))
	h.checkAll()
}

// TestFullDisk: what does not fit is written when there is room; until then nothing is
// lost that was synced.
func TestFullDisk(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	for seed := range uint64(20) {
		h := newHistory(t, seed)
		for room := range int64(6) {
			h.d.SetCapacity(h.l.Size() + room*300)
			for h.write(true) == nil {
			}
			require.ErrorIs(t, h.write(false), syscall.ENOSPC)
			h.checkAll()
			h.d.Heal()
			require.NoError(t, h.sync())
		}
	}
}

// TestOldFileAndCut: a file of Redis 6 becomes the base, and is there at every moment.
func TestOldFileAndCut(t *testing.T) {
	d := vfs.NewDisk("/data")
	old := cmd("SET", "a", strings.Repeat("x", 1000))
	require.NoError(t, vfs.Replace(d, "/data", "/data/temp", "/data/"+testName, []byte(old)))
	before := len(d.Log())
	l, err := Open(d, crashDir, testName)
	require.NoError(t, err)
	require.NoError(t, l.Continue(0))
	for n := before; n <= len(d.Log()); n++ {
		for story, left := range d.States(n) {
			l, err := Open(left, crashDir, testName)
			require.NoError(t, err, story)
			require.NotEmpty(t, l.Files(), story)
			text, err := vfs.ReadFile(left, l.Path(l.Files()[0]), 1<<20)
			require.NoError(t, err, story)
			require.Equal(t, old, string(text), story)
		}
	}
}

// TestOperations: what a start, two writes and a rewrite do to the disk, and in which
// order.
func TestOperations(t *testing.T) {
	h := newHistory(t, 1)
	require.NoError(t, h.l.Append([]byte(cmd("SET", "a", "1"))))
	require.NoError(t, h.l.Sync())
	require.NoError(t, h.l.Append([]byte(cmd("SET", "a", "2"))))
	require.NoError(t, h.l.Rotate(true))
	b, err := h.l.NewBase(true)
	require.NoError(t, err)
	_, err = io.WriteString(b, "base")
	require.NoError(t, err)
	require.NoError(t, b.Finish(nil))
	require.NoError(t, h.l.Adopt(b, h.l.Incr()))
	require.NoError(t, h.l.Sweep())
	require.NoError(t, h.l.End(Place{ID: strings.Repeat("0", 40)}))
	log := strings.ReplaceAll(strings.Join(h.d.Log(), "\n"), markerName(h.l), "MARKER")
	require.NoError(t, vfs.CheckLog(strings.Split(log, "\n"), "testdata/rewrite.log", *update))
}

// TestAbandon: half a command at the end does no harm, whatever the log does then.
func TestAbandon(t *testing.T) {
	for name, then := range map[string]func(l *Log) error{
		"sync":   (*Log).Sync,
		"end":    func(l *Log) error { return l.End(Place{}) },
		"rotate": func(l *Log) error { return l.Rotate(false) },
	} {
		t.Run(name, func(t *testing.T) {
			h := newHistory(t, 1)
			require.NoError(t, h.write(true))
			require.NoError(t, h.l.Append([]byte("*3\r\n$3\r\nSET\r\n")))
			h.l.Abandon()
			require.NoError(t, then(h.l))
			h.checkAll()
		})
	}
}
