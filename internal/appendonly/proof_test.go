package appendonly

import (
	"bytes"
	"encoding/hex"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/aof"
	"clusternode/config"
	"clusternode/internal/commit"
	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

// startMember starts an incarnation with appendfsync always, and waits for its proof.
func startMember(t *testing.T, fs vfs.FS, dir, name string) *node {
	n := newNode(t, fs, dir, "appendfsync", "always")
	n.state.Clustered = true
	require.NoError(t, n.load())
	n.SetMember(name)
	n.awaitProof()
	return n
}

func (n *node) awaitProof() {
	w := n.Current()
	poll.Until(n.t, func() (written bool) {
		w.do(func() { written = w.proof.written == n.member() })
		return written
	})
}

// acknowledge writes a key, and waits until its reply may leave.
func (n *node) acknowledge(key string) {
	offset := n.write(set(key))
	poll.Until(n.t, func() bool { return n.ClearedOffset() >= offset })
}

func (n *node) configure(name, value string) error {
	return n.cfg.Set([]config.Pair{{Name: name, Value: value}}, true)
}

func proofPath(dir string) string { return filepath.Join(dir, "appendonlydir", "appendonly.aof.proof") }

func lastIncrement(t *testing.T, dir string) (path string, content []byte) {
	names, err := filepath.Glob(filepath.Join(dir, "appendonlydir", "*.incr.aof"))
	require.NoError(t, err)
	path = names[len(names)-1]
	content, err = os.ReadFile(path)
	require.NoError(t, err)
	return path, content
}

// kill leaves the increment as a crash would, without the seals of a clean shutdown.
func (n *node) kill(dir string) {
	path, content := lastIncrement(n.t, dir)
	n.close()
	require.NoError(n.t, os.WriteFile(path, content, 0o644))
}

// overwrite copies the files of an AOF directory for which keep holds, as cp does.
func overwrite(t *testing.T, from, to string, keep func(name string) bool) {
	from, to = filepath.Join(from, "appendonlydir"), filepath.Join(to, "appendonlydir")
	require.NoError(t, os.MkdirAll(to, 0o755))
	names, err := vfs.OS.List(from)
	require.NoError(t, err)
	for _, name := range names {
		content, err := os.ReadFile(filepath.Join(from, name))
		require.NoError(t, err)
		if keep(name) {
			require.NoError(t, os.WriteFile(filepath.Join(to, name), content, 0o644))
		}
	}
}

func TestProofAfterRestart(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	all := func(string) bool { return true }
	editIncrement := func(edit func([]byte) []byte) func(*testing.T, string, string) {
		return func(t *testing.T, dir, _ string) {
			path, content := lastIncrement(t, dir)
			require.NoError(t, os.WriteFile(path, edit(content), 0o644))
		}
	}
	for _, c := range []struct {
		name   string
		proven bool
		change func(t *testing.T, dir, oldCopy string)
	}{
		{"unchanged", true, func(*testing.T, string, string) {}},
		{"torn last command", true, editIncrement(func(b []byte) []byte { return append(b, set("c")[:9]...) })},
		{"the proof was last synced earlier", true, func(t *testing.T, dir, old string) {
			overwrite(t, old, dir, func(name string) bool { return filepath.Ext(name) == ".proof" })
		}},
		{"truncated after a seal", false, editIncrement(func(b []byte) []byte {
			return b[:bytes.Index(b, []byte(set("b")))]
		})},
		{"truncated within a command", false, editIncrement(func(b []byte) []byte {
			return b[:bytes.Index(b, []byte(set("b")))+5]
		})},
		{"edited", false, editIncrement(func(b []byte) []byte {
			return bytes.Replace(b, []byte(set("a")), []byte(set("x")+set("y")), 1)
		})},
		{"old AOF", false, func(t *testing.T, dir, old string) {
			overwrite(t, old, dir, func(name string) bool { return filepath.Ext(name) == ".aof" })
		}},
		{"old copy over the files", false, func(t *testing.T, dir, old string) { overwrite(t, old, dir, all) }},
		{"old copy in place of the directory", false, func(t *testing.T, dir, old string) {
			require.NoError(t, os.RemoveAll(dir))
			overwrite(t, old, dir, all)
		}},
		{"old copy of the changed files, as with rsync", false, func(t *testing.T, dir, old string) {
			overwrite(t, old, dir, func(name string) bool { return filepath.Ext(name) == ".aof" })
			require.NoError(t, os.Rename(proofPath(old), proofPath(dir)))
		}},
		{"damaged proof", false, func(t *testing.T, dir, _ string) {
			require.NoError(t, os.Truncate(proofPath(dir), 20))
		}},
		{"only the proof and the marker are left", false, func(t *testing.T, dir, _ string) {
			for _, suffix := range []string{"*.aof", "*.rdb", "*.manifest"} {
				names, err := filepath.Glob(filepath.Join(dir, "appendonlydir", suffix))
				require.NoError(t, err)
				for _, name := range names {
					require.NoError(t, os.Remove(name))
				}
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			dir, old := t.TempDir(), t.TempDir()
			n := startMember(t, vfs.OS, dir, "first")
			n.acknowledge("a")
			overwrite(t, dir, old, all)
			n.acknowledge("b")
			n.kill(dir)
			time.Sleep(20 * time.Millisecond) // ctime has the resolution of the kernel's tick
			c.change(t, dir, old)

			n = startMember(t, vfs.OS, dir, "second")
			require.Equal(t, c.proven, n.LoadedProof().Covers("first"))
			for range 3 { // an AOF that grows again does not get its proof back
				n.acknowledge("d")
			}
			require.NoError(t, n.Rewrite())
			poll.Until(t, func() bool { return !n.Stats().Rewriting })
			n.acknowledge("e")
			n.close()

			n = startNode(t, vfs.OS, dir, "appendfsync", "everysec")
			require.Equal(t, c.proven, n.LoadedProof().Covers("first"))
			require.True(t, n.LoadedProof().Covers("second"))
			require.NoFileExists(t, proofPath(dir))
		})
	}
}

// Redis' manual advises hard links for a backup. Making one changes the ctime of the marker.
func TestProofSurvivesHardLinks(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	n := startMember(t, vfs.OS, dir, "first")
	n.acknowledge("a")
	time.Sleep(20 * time.Millisecond) // ctime has the resolution of the kernel's tick
	file := findProofFile(n.Current().l, "appendonly.aof")
	require.NoError(t, os.Link(file.marker, filepath.Join(dir, "backup")))
	poll.Until(t, func() bool {
		_, err := file.verify(aof.Place{ID: "any", Offset: n.Synced()}, false)
		return err == nil
	})
	n.kill(dir)
	require.True(t, startNode(t, vfs.OS, dir).LoadedProof().Covers("first"))
}

func TestProofEndsBeforeItsPromise(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, c := range [][3]string{{"appendfsync", "everysec", "always"}, {"appendonly", "no", "yes"}} {
		t.Run(c[0], func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			n := startMember(t, vfs.OS, dir, "first")
			require.NoError(t, n.configure(c[0], c[1]))
			require.NoFileExists(t, proofPath(dir))
			require.False(t, n.proof.bound.Load())
			require.NoError(t, n.configure(c[0], c[2]))
			n.awaitProof()

			require.NoError(t, os.Remove(proofPath(dir)))
			require.NoError(t, os.MkdirAll(filepath.Join(proofPath(dir), "x"), 0o755))
			require.ErrorContains(t, n.configure(c[0], c[1]), "Can't remove")
			require.True(t, n.Strict())
			require.Less(t, n.Acknowledgeable(1<<40), int64(1<<40))
		})
	}
}

func TestProofEndsWithTheSynchronousMode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startMember(t, vfs.OS, dir, "first")
	n.SetMember("")
	poll.Until(t, func() bool { return n.Acknowledgeable(1<<40) == 1<<40 })
	require.NoFileExists(t, proofPath(dir))
}

func TestProofEndsWhileTheAOFFails(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	fs, dir := stallfs.New(), t.TempDir()
	n := startMember(t, fs, dir, "first")
	for _, point := range []*stallfs.Point{&fs.Writes, &fs.Syncs} {
		point.Fails.Store(true)
		offset := n.write(set("a"))
		poll.Until(t, func() bool { return n.ClearedOffset() >= offset || n.Acknowledgeable(offset) == offset })
		require.NoFileExists(t, proofPath(dir))
		point.Fails.Store(false)
		n.awaitProof()
	}
}

func TestProofEndsWithAFullResynchronization(t *testing.T) {
	t.Parallel()
	fs, dir := stallfs.New(), t.TempDir()
	n := startMember(t, fs, dir, "first")
	n.acknowledge("a")
	resume := fs.Bases.Stall(t)
	n.ks.Gate(func() {
		n.state.Stream.Reset(5)
		n.Replaced(nil, snapshot.Start{Offset: 5})
	})
	poll.Until(t, func() bool { return n.Acknowledgeable(5) == 5 })
	require.NoFileExists(t, proofPath(dir), "the AOF has the data from before")
	resume()
	n.awaitProof()
}

func TestReplicaAcknowledgesOnlyWhatIsSynced(t *testing.T) {
	t.Parallel()
	fs := stallfs.New()
	n := startMember(t, fs, t.TempDir(), "first")
	n.acknowledge("a")
	<-n.AckDue()
	before, resume := n.Synced(), fs.Syncs.Stall(t)
	offset := n.write(set("b"))
	require.Equal(t, before, n.Acknowledgeable(offset))
	resume()
	for n.Acknowledgeable(offset) != offset {
		<-n.AckDue()
	}
}

func TestProofWaitsForEarlierReceipts(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, vfs.OS, dir, "appendfsync", "always")
	n.promised.Store(n.write(set("a")) + 1)
	n.SetMember("first")
	poll.Until(t, n.proof.bound.Load)
	n.Current().Flush()
	require.NoFileExists(t, proofPath(dir))
	n.write(set("b"))
	n.awaitProof()
}

func TestProofNeedsAReplicationOffset(t *testing.T) {
	t.Parallel()
	n := startMember(t, vfs.OS, t.TempDir(), "first")
	n.close()
	file := proofFile{path: proofPath(n.cfg.String("dir"))}
	markers, err := filepath.Glob(filepath.Join(filepath.Dir(file.path), "*.seal-*"))
	require.NoError(t, err)
	file.marker = markers[0]
	_, err = file.verify(aof.Place{}, false)
	require.ErrorContains(t, err, "no replication offset")
}

var goldenProof = proofRecord{identity: 0x0102030405060708, offset: 4096, members: commit.Proof("").With("a.1.2")}

func TestGoldenProofRecord(t *testing.T) {
	b := goldenProof.encode()
	const head = "434e50524f4f46310102030405060708000000000000100008d58cbbb6aa849489"
	require.Equal(t, head, hex.EncodeToString(b[:proofMembersAt+8]))
	require.Equal(t, "f60a4cd4", hex.EncodeToString(b[proofSumAt:]))
	for bit := range 8 * len(b) {
		b[bit/8] ^= 1 << (bit % 8)
		_, ok := parseProofRecord(b)
		require.False(t, ok, bit)
		b[bit/8] ^= 1 << (bit % 8)
	}
}

func FuzzProofRecord(f *testing.F) {
	f.Add(goldenProof.encode()[:proofSumAt])
	f.Fuzz(func(t *testing.T, b []byte) {
		parseProofRecord(b)
		if r, ok := parseProofRecord(withProofSum(b)); ok {
			again, ok := parseProofRecord(r.encode())
			require.True(t, ok)
			require.Equal(t, r, again)
		}
	})
}

// A copied proof is void, so the released directories load without theirs.
func TestReleasedProofsParse(t *testing.T) {
	paths, err := filepath.Glob("../../testdata/release/*/cluster-sync-aof/*/appendonlydir/*.proof")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		content, err := os.ReadFile(path)
		require.NoError(t, err)
		r, ok := parseProofRecord(content)
		require.True(t, ok, path)
		require.Equal(t, content, r.encode())
	}
}
