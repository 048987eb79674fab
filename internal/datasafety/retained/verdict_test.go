package retained

import (
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/aof"
	"clusternode/internal/datasafety/lineage"
	"clusternode/rdb"
	"clusternode/slots"
)

// member is the store of a cluster node whose shard has restarted with the first 100 bytes of replication ID 1.
type member struct {
	*fixture
	shard   lineage.Lineage
	slots   []slots.Range
	others  []lineage.Shard
	settled bool
	elapsed time.Duration
}

func openMember(t *testing.T, root string, args ...string) *member {
	args = append([]string{"--cluster-enabled", "yes", "--appendonly", "yes"}, args...)
	m := &member{fixture: open(t, root, args...), settled: true, slots: span(0, 99)}
	m.shard = m.shard.Continue(lineage.Position{ID: 1, Offset: 100}, 2, false)
	m.SetShards(func() ([]lineage.Shard, bool) {
		if m.shard == "" {
			return m.others, m.settled
		}
		return append([]lineage.Shard{{Lineage: m.shard, Slots: m.slots}}, m.others...), m.settled
	})
	m.now = func() time.Time { return time.Now().Add(m.elapsed) }
	return m
}

func (m *member) retain(text string, id uint32, offset int64) {
	_, err := m.Write(Data{Rank: Replaced(5, 5), End: lineage.Position{ID: id, Offset: offset}}, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
	require.NoError(m.t, err)
}

func (m *member) wait(d time.Duration) {
	m.elapsed += d
	m.sweep()
}

func TestOnlyRedundantAndDismissedSetsExpire(t *testing.T) {
	m := openMember(t, t.TempDir())
	m.retain("redundant", 1, 100)
	require.Empty(t, m.Health())
	require.NotContains(t, m.logged.String(), " # ", "no warning is logged")
	m.retain("ahead", 1, 130)
	m.retain("unknown", 9, 130)
	require.Contains(t, m.Health()[0].String(), "up to 30 bytes after replication offset 100")
	require.Equal(t, []string{m.dir() + ".3", m.dir() + ".2"}, m.WarningDirs())
	require.EqualValues(t, -1, m.Current().ExpireTime())

	m.wait(2 * lifetime)
	require.Equal(t, []string{"ahead", "unknown"}, m.all())
	require.Error(t, m.Dismiss("retained"))
	require.NoError(t, m.Dismiss("retained.2"))

	m = openMember(t, m.root)
	m.wait(2 * lifetime)
	require.Len(t, m.Health(), 1)
	require.Equal(t, []string{"unknown", "ahead"}, m.all(), "a dismissal can be undone for a day")
	m.wait(lifetime + time.Hour)
	require.Equal(t, []string{"unknown"}, m.all())
}

func TestRedundantSetOutlivesItsShard(t *testing.T) {
	m := openMember(t, t.TempDir())
	m.retain("data", 1, 100)
	before := m.shard
	m.shard, m.settled = "", false
	m.wait(2 * lifetime)
	require.Empty(t, m.Health())

	m.shard, m.settled = before.Continue(lineage.Position{}, 3, false), true
	m.wait(time.Second)
	require.Equal(t, []string{"data"}, m.all())
	require.Contains(t, m.Health()[0].String(), "does not derive from it")
}

func TestRedundantSetWarnsOnceItsShardIsLost(t *testing.T) {
	for name, slotsGivenUp := range map[string]bool{"unserved": false, "given up": true} {
		m := restartAfterDamage(t, "yes", map[string]string{damagedAOF: aofUpTo("100")})
		m.wait(time.Hour)
		shard := m.shard
		m.shard, m.settled = "", slotsGivenUp
		m.space = func(string) (free, total int64) { return 0, 1000 }
		m.sweep()
		require.False(t, m.giveWay(), name)
		require.Len(t, m.Sets(), 1, name)
		require.Empty(t, m.Health(), "a failover causes no warning")
		m.wait(patience)
		require.Len(t, m.Health(), 1, name)
		m.wait(2 * lifetime)
		require.Len(t, m.Health(), 1, name)
		require.False(t, openMember(t, m.root).Current().Expendable(), "a restart does not bring the verdict back")

		m.shard, m.settled = shard, true
		m.sweep()
		require.Empty(t, m.Sets(), name)
	}
}

func span(first, last slots.Slot) []slots.Range { return []slots.Range{{First: first, Last: last}} }

func TestVerdictFollowsTheSlots(t *testing.T) {
	founded := func(id uint32) lineage.Lineage { return lineage.Lineage("").Continue(lineage.Position{}, id, false) }
	heir := founded(7)
	serve := func(m *member, ids lineage.Lineage) { m.others = []lineage.Shard{{Lineage: ids, Slots: span(50, 199)}} }
	migrate := func(m *member) {
		m.slots = span(0, 49)
		serve(m, heir)
		m.wait(time.Second)
	}
	for name, c := range map[string]struct {
		after    func(*member)
		lastCopy bool
	}{
		"half of them migrate": {migrate, false},
		"their shard is scaled away": {func(m *member) {
			migrate(m)
			m.shard, m.others[0].Slots = "", span(0, 199)
			m.wait(time.Second)
		}, false},
		"the new owner fails over": {func(m *member) {
			migrate(m)
			m.others = nil
			m.wait(time.Second)
			serve(m, heir.Continue(lineage.Position{ID: 7, Offset: 900}, 8, false))
		}, false},
		"this node restarts after the migration": {func(m *member) {
			migrate(m)
			*m = *openMember(t, m.root)
			m.SetShards(func() ([]lineage.Shard, bool) {
				return []lineage.Shard{{Lineage: m.shard, Slots: span(0, 49)}, {Lineage: heir, Slots: span(50, 199)}}, true
			})
			m.now = func() time.Time { return time.Now().Add(m.elapsed) }
		}, false},
		"the new owner is given up": {func(m *member) {
			migrate(m)
			m.others = nil
			m.wait(time.Second)
			m.slots = span(0, 199)
		}, true},
		"the new owner restarts empty": {func(m *member) {
			migrate(m)
			serve(m, heir.Continue(lineage.Position{}, 8, false))
		}, true},
		"they move unseen": {func(m *member) {
			m.elapsed += time.Hour
			migrate(m)
		}, true},
	} {
		m := openMember(t, t.TempDir())
		m.retain("data", 1, 100)
		c.after(m)
		m.wait(time.Second)
		m.wait(patience)
		require.Equal(t, c.lastCopy, len(m.Health()) == 1, name)
		m.wait(2 * lifetime)
		require.Equal(t, c.lastCopy, len(m.Sets()) == 1, name)
	}
}

func TestSetOfAnEarlierReleaseStays(t *testing.T) {
	m := openMember(t, t.TempDir())
	m.keep("diverged", Data{Temporary: true})
	description := `{"reason":"a test","rank":1,"bytes":3,"expires":"` + time.Now().Format(time.RFC3339) + `"}`
	for _, dir := range []string{"retained.2/", "forgotten-1/"} {
		m.write(dir+"dump.rdb", dir)
		m.write(dir+descriptionName, description)
	}
	m = openMember(t, m.root)
	m.wait(2 * lifetime)
	require.Equal(t, []string{"retained.2/"}, m.all())
	require.Len(t, m.Health(), 1)
	require.FileExists(t, filepath.Join(m.root, "forgotten-1/dump.rdb"))
	require.Contains(t, open(t, m.root).all(), "retained.2/", "it stays on a standalone node too")
}

func TestSetWaitsBrieflyForItsShard(t *testing.T) {
	m := openMember(t, t.TempDir())
	shard := m.shard
	m.shard, m.settled = "", false
	m.retain("data", 1, 100)
	require.Empty(t, m.Health())
	m.wait(patience)
	require.Len(t, m.Health(), 1)
	m.shard = shard
	m.wait(time.Second)
	require.Empty(t, m.Health())
	require.Empty(t, openMember(t, m.root).Health(), "the verdict is saved")
}

func TestRedundantSetsGiveWayFirst(t *testing.T) {
	m := openMember(t, t.TempDir())
	m.retain("ahead", 1, 130)
	for range maxRoutineSets {
		m.retain("redundant", 1, 100)
	}
	require.Len(t, m.Sets(), maxRoutineSets)
	m.space = func(string) (free, total int64) { return 200 - m.Size(), 200 }
	m.retain(strings.Repeat("x", 80), 1, 140)
	require.Less(t, len(m.Sets()), maxRoutineSets)

	m = openMember(t, m.root)
	m.retain("redundant", 1, 100)
	m.retain("newest", 1, 150)
	m.space = func(string) (free, total int64) { return 0, 1000 }
	for len(m.Sets()) > 3 {
		m.sweep()
	}
	require.Equal(t, []string{"ahead", strings.Repeat("x", 80), "newest"}, m.all())
}

const (
	damagedDir = "damaged-20270104T000000.000Z/"
	damagedAOF = "appendonlydir/a.1.incr.aof"
)

// aofUpTo returns an AOF that ends at an offset of replication ID a.
func aofUpTo(offset string) string {
	return "*2\r\n$4\r\nINCR\r\n$1\r\na\r\n#REPL:" + strings.Repeat("a", 40) + ":" + offset + "\r\n"
}

// restartAfterDamage starts the node after it has set these files aside. Its shard has 100 bytes of replication ID a.
func restartAfterDamage(t *testing.T, appendonly string, files map[string]string) *member {
	m := openMember(t, t.TempDir())
	for name, text := range files {
		m.write(damagedDir+name, text)
	}
	m.write(damagedDir+"reason", "checksum mismatch")
	m = openMember(t, m.root, "--appendonly", appendonly)
	m.shard = m.shard.Continue(lineage.Position{ID: lineage.HashID(strings.Repeat("a", 40)), Offset: 100}, 3, false)
	m.sweep()
	return m
}

func TestDamagedFilesStayUnlessTheyAreRedundant(t *testing.T) {
	for name, files := range map[string]map[string]string{
		"unknown":       {"dump.rdb": "damage"},
		"ahead":         {damagedAOF: aofUpTo("101")},
		"an import log": {damagedAOF: aofUpTo("100"), "dump.rdb.import-log/" + damagedAOF: "damage"},
	} {
		m := restartAfterDamage(t, "no", files)
		m.space = func(string) (free, total int64) { return 0, 1000 }
		m.wait(2 * lifetime)
		require.Equal(t, []string{filepath.Join(m.root, damagedDir)}, m.WarningDirs(), name)
	}
	for _, short := range []bool{false, true} {
		m := restartAfterDamage(t, "no", map[string]string{damagedAOF: aofUpTo("100")})
		require.Len(t, m.Sets(), 1)
		require.Empty(t, m.Health())
		if short {
			m.space = func(string) (free, total int64) { return 2*m.Size() - 1, 1000 }
			m.sweep()
		} else {
			m.wait(lifetime + time.Hour)
		}
		left, _ := filepath.Glob(filepath.Join(m.root, damagedDir, "*"))
		require.Equal(t, []string{filepath.Join(m.root, damagedDir, "reason")}, left)
		require.Empty(t, openMember(t, m.root).Sets())
	}
}

func TestDamagedFilesWarnAfterAnInterruptedMove(t *testing.T) {
	m := openMember(t, t.TempDir())
	m.write(damagedDir+"dump.rdb", "damage")
	m = openMember(t, m.root)
	require.Empty(t, m.Sets(), "the move continues if the load fails again")
	for range 2 {
		m.Loaded()
		require.Len(t, m.Health(), 1)
	}
	require.FileExists(t, filepath.Join(m.root, damagedDir, "reason"), "a later move takes another directory")
	require.Len(t, openMember(t, m.root).Sets(), 1)
}

func TestEndOfASnapshot(t *testing.T) {
	id := strings.Repeat("a", 40)
	for last, want := range map[string]aof.Place{"ctime": {ID: id, Offset: 100}, "clusternode-differs": {}} {
		var file bytes.Buffer
		w := rdb.NewFileWriter(&file, rdb.FileOptions{})
		aux := []rdb.Aux{{Name: "repl-id", Value: id}, {Name: "repl-offset", Value: "100"}, {Name: last, Value: "1"}}
		require.NoError(t, errors.Join(w.Header(aux), w.Close()))
		require.Equal(t, want, endOfSnapshot(&file))
	}
}

func TestEndOfDamagedFiles(t *testing.T) {
	const (
		manifest = "file a.1.incr.aof seq 1 type i\nfile a.2.incr.aof seq 2 type i\n"
		incr     = "*2\r\n$4\r\nINCR\r\n$1\r\na\r\n" // 21 bytes
	)
	id := strings.Repeat("a", 40)
	place := "#REPL:" + id + ":100\r\n" // 52 bytes
	next := strings.ReplaceAll(place, "a", "b")
	for name, c := range map[string]struct {
		manifest, first, second string
		offset                  int64
	}{
		"intact":                  {manifest, incr, place + incr, 121},
		"a torn last command":     {manifest, incr, place + incr + incr[:9], 130},
		"damage before the place": {manifest, incr, "damage" + place + incr, 121},
		"damage after the place":  {manifest, incr, place + "damage" + incr, 100 + 6 + 21},
		"a damaged length":        {manifest, incr, place + strings.Replace(incr, "$4", "$94", 1) + incr, 143},
		"a damaged new ID":        {manifest, incr, place + "#REPL:?" + next[7:] + incr, 0},
		"a damaged prefix":        {manifest, incr, place + "#R?PL:" + next[6:] + incr, 0},
		"a new ID in a new file":  {manifest, place + incr, "?" + next[1:] + incr, 0},
		"a new ID without writes": {manifest, incr, place + incr + "#R?PL:" + next[6:], 121},
		"a zeroed sector":         {manifest, incr, place + string(make([]byte, 512)) + incr, 0},
		"a damaged place":         {manifest, incr, place + incr + "#REPL:?" + id[1:] + ":121\r\n" + incr, 142},
		"a place in an old file":  {manifest, place + incr, incr, 142},
		"a damaged manifest":      {"damage", incr, place + incr, 121},
		"no place":                {manifest, incr, incr, 0},
	} {
		m := restartAfterDamage(t, "yes", map[string]string{"appendonlydir/appendonly.aof.manifest": c.manifest,
			"appendonlydir/a.1.incr.aof": c.first, "appendonlydir/a.2.incr.aof": c.second})
		m.shard = m.shard.Continue(lineage.Position{}, lineage.HashID(id), false)
		m.sweep()
		require.Equal(t, c.offset, m.Current().End.Offset, name)
		require.Equal(t, c.offset == 0, m.Current().Warns, name)
	}
}
