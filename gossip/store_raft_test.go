package gossip

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

// raftDriver is a driver that only saves, and has saved first.
func raftDriver(t *testing.T) (d *driver, disk *vfs.Disk, first, second []byte) {
	s, disk, first, second := diskStore(t)
	d = &driver{store: s, machine: cluster.New(cluster.Config{}, nil, 0, 1), log: logger{discard{}}}
	require.NoError(t, d.saveOrJournal(&cluster.Ready{Save: &cluster.Save{Text: first, Raft: []byte("1"), Sync: true}}))
	return d, disk, first, second
}

func (s *store) raftOn(t *testing.T, disk vfs.FS) string {
	content, err := vfs.ReadFile(disk, s.raftPath(), maxConf)
	require.NoError(t, err)
	return string(content)
}

// Whenever the power goes, the Raft file is complete and no older than nodes.conf. That also holds if its write fails,
// and the next Save has no Raft content.
func TestRaftFileAndCut(t *testing.T) {
	testrun.Tier2(t)
	next := map[string]func(d *driver, text []byte) error{
		"a save": func(d *driver, text []byte) error {
			return d.saveOrJournal(&cluster.Ready{Save: &cluster.Save{Text: text, Sync: true}})
		},
		"a note":      func(d *driver, text []byte) error { return d.store.note(text) },
		"the journal": func(d *driver, text []byte) error { return d.store.appendJournal(text, true) },
	}
	for name, write := range next {
		for _, fails := range []string{"", "write nodes.conf.raft", "sync nodes.conf.raft", "rename nodes.conf.raft", "syncdir"} {
			t.Run(name+" after "+fails, func(t *testing.T) {
				d, disk, first, second := raftDriver(t)
				begin := len(disk.Log())
				if fails != "" {
					disk.Fail(fails, syscall.EIO, vfs.Always)
				}
				err := d.saveOrJournal(&cluster.Ready{Save: &cluster.Save{Text: second, Raft: []byte("2"), Sync: true}})
				require.Equal(t, fails != "", err != nil)
				require.Equal(t, fails != "", d.unsafe)
				require.Equal(t, fails != "", write(d, second) != nil)
				disk.Heal()
				require.NoError(t, write(d, second))
				end := len(disk.Log())
				for n := begin; n <= end; n++ {
					for story, left := range disk.States(n) {
						may := []string{"2"}
						if n < end && d.store.read(t, left) == string(withChecksum(first)) {
							may = append(may, "1")
						}
						require.Contains(t, may, d.store.raftOn(t, left), "after %d operations, with %s", n, story)
					}
				}
			})
		}
	}
}

func TestRaftFileSurvivesLaterSaveInTheQueue(t *testing.T) {
	d, disk, first, second := raftDriver(t)
	for _, s := range []cluster.Save{{Text: first, Sync: true}, {Text: first, Raft: []byte("2"), Sync: true}, {Text: second, Sync: true}} {
		d.queueSave(&cluster.Ready{Save: &s})
	}
	require.NoError(t, d.awaitWrites(nil))
	require.Equal(t, "2", d.store.raftOn(t, disk))
	require.Equal(t, string(withChecksum(second)), d.store.read(t, disk))
}

func TestVoterNeedsItsRaftFile(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3)
	for _, n := range nodes {
		poll.Until(t, func() bool {
			return n.Do(func(m *cluster.Machine, now time.Duration) error { return m.SetVoters(now, 3) }) == nil
		}, "the voters")
	}
	a := nodes[0]
	id, conf := a.id(), filepath.Join(a.cfg.Dir, "nodes.conf")
	a.Close()
	a.start()
	allOK(t, nodes)
	a.Close()

	content, err := os.ReadFile(conf + ".raft")
	require.NoError(t, err)
	refused := func(why string) {
		_, err := Start(a.cfg)
		require.ErrorContains(t, err, conf+".raft")
		require.ErrorContains(t, err, why)
		require.Equal(t, damage.Votes, damage.Of(err))
	}
	require.NoError(t, os.WriteFile(conf+".raft", []byte(strings.ToLower(string(content))), 0o600))
	refused("is corrupt")
	require.NoError(t, os.Remove(conf+".raft"))
	refused("is missing")

	require.NoError(t, os.WriteFile(conf+".raft", content, 0o600))
	require.NoError(t, os.Remove(conf))
	for range 2 { // a leftover is ignored without nodes.conf, and with the new one
		a.start()
		require.NotEqual(t, id, a.id())
		a.Close()
	}
}
