package aof

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/vfs"
)

const testName = "appendonly.aof"

func open(t *testing.T, dir string) *Log {
	l, err := Open(vfs.OS, dir, testName)
	require.NoError(t, err)
	return l
}

// contents are the commands of all increments.
func contents(t *testing.T, l *Log) (text string, place Place) {
	for _, f := range l.Files() {
		if f.Kind != KindIncr {
			continue
		}
		b, err := os.ReadFile(l.Path(f))
		require.NoError(t, err)
		r := NewReader(strings.NewReader(string(b)), 0, tailOf(t, b, l.Seals()))
		part, err := readAll(r)
		require.NoError(t, err)
		text, place = text+part, r.Place()
	}
	return text, place
}

func names(t *testing.T, dir string) []string {
	list, err := vfs.OS.List(dir)
	require.NoError(t, err)
	return list
}

func TestLog(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "appendonlydir")
	l := open(t, dir)
	require.Empty(t, l.Files())
	require.NoError(t, l.Continue(0))
	one, two, three := cmd("SET", "a", "1"), cmd("SET", "a", "2"), cmd("SET", "a", "3")
	require.NoError(t, l.Append([]byte(one)))
	require.NoError(t, l.Sync())
	require.NoError(t, l.Append([]byte(two)))
	require.NoError(t, l.Flush())

	// Whoever opens it after a kill goes on with it.
	l = open(t, dir)
	text, _ := contents(t, l)
	require.Equal(t, one+two, text)
	require.NoError(t, l.Continue(l.sizes[l.Files()[0].Name]))
	l.Stamp(12)
	require.NoError(t, l.Append([]byte(three)))
	place := Place{ID: strings.Repeat("0", 40), Offset: 5}
	require.NoError(t, l.End(place))
	size := l.Size()

	l = open(t, dir)
	text, at := contents(t, l)
	require.Equal(t, one+two+three, text)
	require.Equal(t, place, at)
	require.Equal(t, size, l.Size())
}

// Commands longer than what is collected, in pieces, are there as they came.
func TestLongCommands(t *testing.T) {
	l := open(t, filepath.Join(t.TempDir(), "appendonlydir"))
	require.NoError(t, l.Continue(0))
	all := ""
	for _, size := range []int{10, bufferedUpTo - 30, bufferedUpTo, 9 * bufferedUpTo, 300, 5*bufferedUpTo + 100} {
		command := cmd("SET", "a", strings.Repeat("x", size))
		all += command
		for piece := range slices.Chunk([]byte(command), 5*bufferedUpTo) {
			require.NoError(t, l.Append(piece))
		}
		require.NoError(t, l.Flush())
	}
	text, _ := contents(t, l)
	require.Equal(t, len(all), len(text))
	require.True(t, all == text)
}

func TestRewrite(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "appendonlydir")
	l := open(t, dir)
	require.NoError(t, l.Continue(0))
	require.NoError(t, l.Append([]byte(cmd("SET", "a", "1"))))
	for i := range 3 {
		require.NoError(t, l.Rotate(true))
		b, err := l.NewBase(i > 0)
		require.NoError(t, err)
		_, err = b.Write([]byte("base"))
		require.NoError(t, err)
		require.NoError(t, l.Append([]byte(cmd("SET", "b", "1"))))
		require.NoError(t, b.Finish(nil))
		require.NoError(t, l.Adopt(b, l.Incr()))
		require.NoError(t, l.Sweep())
	}
	require.ElementsMatch(t, []string{"appendonly.aof.3.base.rdb", "appendonly.aof.4.incr.aof", "appendonly.aof.manifest", markerName(l)}, names(t, dir))
	require.NoError(t, l.End(Place{}))
	text, _ := contents(t, open(t, dir))
	require.Equal(t, cmd("SET", "b", "1"), text)
}

func TestStartDropsHistoryFilesThatAreGone(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "appendonlydir")
	l := open(t, dir)
	require.NoError(t, l.Continue(0))
	require.NoError(t, l.Rotate(true))
	require.NoError(t, l.Rotate(true))
	b, err := l.NewBase(true)
	require.NoError(t, err)
	require.NoError(t, b.Finish(nil))
	require.NoError(t, l.Adopt(b, l.Incr()))
	require.NoError(t, l.End(Place{}))
	gone, kept := l.m.History[0], l.m.History[1]
	require.NoError(t, os.Remove(l.Path(gone))) // as by a Sweep that a crash has interrupted

	l = open(t, dir)
	require.NoError(t, l.Continue(0))
	require.NoError(t, l.End(Place{}))
	text, err := os.ReadFile(filepath.Join(dir, ManifestName(testName)))
	require.NoError(t, err)
	require.NotContains(t, string(text), gone.Name)
	require.Contains(t, string(text), kept.Name)
	require.Contains(t, string(text), markerName(l))
}

// Until its base is there, an increment that begins anew does not count.
func TestRestart(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "appendonlydir")
	l := open(t, dir)
	require.NoError(t, l.Continue(0))
	require.NoError(t, l.Append([]byte(cmd("SET", "a", "1"))))
	require.NoError(t, l.Rotate(false))
	require.NoError(t, l.Append([]byte(cmd("SET", "b", "1"))))
	require.NoError(t, l.Sync())
	text, _ := contents(t, open(t, dir))
	require.Equal(t, cmd("SET", "a", "1"), text)
	require.NoError(t, l.Rotate(false), "once more: the first try is forgotten")
	require.NoError(t, l.Append([]byte(cmd("SET", "c", "1"))))
	b, err := l.NewBase(true)
	require.NoError(t, err)
	require.NoError(t, b.Finish(nil))
	require.NoError(t, l.Adopt(b, l.Incr()))
	require.NoError(t, l.Sweep())
	require.NoError(t, l.End(Place{}))
	text, _ = contents(t, open(t, dir))
	require.Equal(t, cmd("SET", "c", "1"), text)
	require.Len(t, names(t, dir), 4)
}

// A file of Redis 6 becomes the base, also if the last try ended half-way.
func TestUpgrade(t *testing.T) {
	for _, moved := range []bool{false, true} {
		parent := t.TempDir()
		dir := filepath.Join(parent, "appendonlydir")
		at := parent
		if moved {
			require.NoError(t, os.Mkdir(dir, 0o755))
			at = dir
		}
		require.NoError(t, os.WriteFile(filepath.Join(at, testName), []byte(cmd("SET", "a", "1")), 0o644))
		for i := range 2 {
			l := open(t, dir)
			require.Equal(t, i == 0, l.Upgraded)
			require.Equal(t, []File{{Name: testName, Seq: 1, Kind: KindBase}}, l.Files())
			require.EqualValues(t, len(cmd("SET", "a", "1")), l.Size())
		}
		require.NoFileExists(t, filepath.Join(parent, testName))
	}
}

func TestOpenErrors(t *testing.T) {
	dir := t.TempDir()
	manifest := filepath.Join(dir, ManifestName(testName))
	require.NoError(t, os.WriteFile(manifest, []byte("file x seq 1 type i\n"), 0o644))
	_, err := Open(vfs.OS, dir, testName)
	require.EqualError(t, err, "the AOF file x is listed in the manifest but doesn't exist")
	require.Equal(t, []string{"Unable to obtain the AOF file x length. stat: No such file or directory"}, RedisLog(err))
	require.NoError(t, os.WriteFile(manifest, []byte("garbage\n"), 0o644))
	_, err = Open(vfs.OS, dir, testName)
	require.EqualError(t, err, "appendonly.aof.manifest: line 1: invalid AOF manifest file format")
	require.Equal(t, []string{"*** FATAL AOF MANIFEST FILE ERROR ***", "Reading the manifest file, at line 1", ">>> 'garbage'", "Invalid AOF manifest file format"}, RedisLog(err))
}

// What a loss of power leaves behind the last sync does not count, and what was synced
// does, whatever it looks like.
func TestTail(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "appendonlydir")
	l := open(t, dir)
	require.NoError(t, l.Continue(0))
	zeros := strings.Repeat("\x00", 2000)
	synced := cmd("SET", "a", zeros) // looks like a hole, and is none
	require.NoError(t, l.Append([]byte(synced)))
	require.NoError(t, l.Sync())
	first := l.size
	later := cmd("SET", "b", strings.Repeat("x", 3000)) + cmd("SET", "c", zeros)
	require.NoError(t, l.Append([]byte(later)))
	require.NoError(t, l.Sync())
	file, err := os.ReadFile(l.path(l.incr.Name))
	require.NoError(t, err)
	size := int64(len(file))
	require.Equal(t, Tail{size, size}, tailOf(t, file, l.Seals()))

	read := func(b []byte) int { // how much is loaded
		text, err := readAll(NewReader(strings.NewReader(string(b)), 0, tailOf(t, b, l.Seals())))
		if err != nil {
			var d *Damage
			require.ErrorAs(t, err, &d)
			require.True(t, d.Truncated)
		}
		require.True(t, strings.HasPrefix(synced+later+synced, text))
		return len(text)
	}
	torn := append([]byte(nil), file...)
	block := (first/hole + 2) * hole
	clear(torn[block : block+hole])
	require.Equal(t, Tail{Synced: first, End: first}, tailOf(t, torn, l.Seals()))
	require.Equal(t, len(synced), read(torn))
	clear(torn[first:]) // the length without the bytes
	require.Equal(t, len(synced), read(torn))
	flipped := append([]byte(nil), file...)
	flipped[first+100] ^= 1
	require.Equal(t, len(synced), read(flipped))

	// A value that looks like a seal is none.
	forged := append(bytes.Clone(file), seal{at: size + 2}.append([]byte("\r\n"))...)
	require.Equal(t, Tail{Synced: size, End: int64(len(forged))}, tailOf(t, forged, l.Seals()))

	// Somebody else goes on with the file: what he writes counts.
	require.NoError(t, l.End(Place{ID: strings.Repeat("0", 40)}))
	file, err = os.ReadFile(l.path(l.incr.Name))
	require.NoError(t, err)
	others := append(bytes.Clone(file), synced...)
	require.EqualValues(t, len(others), tailOf(t, others, Seals{}).End)
	// So does what is left when somebody takes commands out.
	edited := append([]byte(cmd("SET", "x", "1")), file[len(synced):]...)
	require.EqualValues(t, len(edited), tailOf(t, edited, l.Seals()).End)
}

// TestLogWithoutManifest: files that no manifest names keep their bytes, whatever is written later.
func TestLogWithoutManifest(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "appendonlydir")
	l := open(t, dir)
	require.NoError(t, l.Continue(0))
	require.NoError(t, l.Append([]byte(cmd("SET", "a", "1"))))
	require.NoError(t, l.End(Place{}))
	lost := l.Files()[0]
	before, err := os.ReadFile(l.Path(lost))
	require.NoError(t, err)
	require.NoError(t, os.Remove(filepath.Join(dir, ManifestName(testName))))

	l = open(t, dir)
	require.Empty(t, l.Files())
	require.Equal(t, []string{lost.Name}, l.Strays)
	require.NoError(t, l.Continue(0))
	require.NoError(t, l.Append([]byte(cmd("SET", "b", "1"))))
	require.NoError(t, l.End(Place{}))
	after, err := os.ReadFile(l.Path(lost))
	require.NoError(t, err)
	require.Equal(t, before, after)
	require.Empty(t, open(t, dir).Strays)
}
