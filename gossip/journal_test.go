package gossip

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
	"clusternode/slots"
)

// version is a distinct valid content of nodes.conf.
func version(text []byte, n int) []byte {
	return append(slices.Clone(text), strings.Repeat("\n", n)...)
}

// After a power loss at any point, a node finds a content that is no older than the last one that was synced.
func TestJournalAndCut(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	s, d, text, _ := diskStore(t)
	require.NoError(t, s.save(text))
	synced := 0
	for i, op := range strings.Fields("note append sync sync append save sync append append sync save save append") {
		next, begin := version(text, i+1), len(d.Log())
		switch op {
		case "note":
			require.NoError(t, s.note(next))
		case "save":
			require.NoError(t, s.save(next))
		default:
			require.NoError(t, s.appendJournal(next, op == "sync"))
		}
		require.Equal(t, string(next), s.read(t, d), "after a kill")
		for n := begin; n <= len(d.Log()); n++ {
			if n == len(d.Log()) && (op == "sync" || op == "save") {
				synced = i + 1
			}
			for story, left := range d.States(n) {
				found := s.read(t, left)
				require.Equal(t, string(version(text, len(found)-len(text))), found)
				require.GreaterOrEqual(t, len(found)-len(text), synced, "step %d, after %d operations, with %s", i, n, story)
			}
		}
	}
}

func TestJournalEndsAtADamagedRecord(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	t.Parallel()
	s, d, first, second := diskStore(t)
	require.NoError(t, s.save(first))
	require.NoError(t, s.appendJournal(second, true))
	valid := s.journal.size
	require.NoError(t, s.appendJournal(version(second, 1), false))
	whole, err := vfs.ReadFile(d, s.journalPath(), maxJournal)
	require.NoError(t, err)
	for size := range len(whole) {
		want := map[bool][]byte{false: first, true: second}[size >= valid]
		for _, tail := range []string{"", strings.Repeat("\x00", len(whole)-size), "x99999999999 \n"} {
			require.NoError(t, vfs.ReplaceUnsynced(d, s.path+".tmp", s.journalPath(), append(whole[:size:size], tail...)))
			require.Equal(t, string(want), s.read(t, d), "%d bytes", size)
		}
	}
}

// A journal may hold the only synced copy, so it is neither replaced nor continued after a failure or a restart.
func TestJournalIsKeptUntilASaveSucceeds(t *testing.T) {
	for name, interrupt := range map[string]func(s *store, d *vfs.Disk, text []byte){
		"failed append": func(s *store, d *vfs.Disk, text []byte) {
			d.Fail("write", syscall.EIO, vfs.Always)
			require.ErrorIs(t, s.appendJournal(text, true), syscall.EIO)
		},
		"failed save": func(s *store, d *vfs.Disk, text []byte) {
			d.Fail("rename", syscall.EIO, vfs.Always)
			require.ErrorIs(t, s.save(text), syscall.EIO)
		},
		"restart": func(s *store, _ *vfs.Disk, _ []byte) {
			s.journal = journal{}
			_, err := s.load()
			require.NoError(t, err)
		},
		"size limit": func(s *store, _ *vfs.Disk, _ []byte) { s.journal.size = maxJournal },
	} {
		t.Run(name, func(t *testing.T) {
			s, d, first, second := diskStore(t)
			third := version(second, 1)
			require.NoError(t, s.save(first))
			require.NoError(t, s.appendJournal(second, true))
			interrupt(s, d, third)
			d.Heal()
			require.ErrorIs(t, s.appendJournal(third, true), errJournalClosed)
			require.Equal(t, string(second), s.read(t, d))
			require.NoError(t, s.save(third))
			_, err := d.Size(s.journalPath())
			require.ErrorIs(t, err, fs.ErrNotExist)
			require.NoError(t, s.appendJournal(first, true))
			require.Equal(t, string(first), s.read(t, d))
		})
	}
}

func TestBurst(t *testing.T) {
	var b burst
	for _, begin := range []time.Duration{time.Minute, time.Hour} {
		for i := range 2 * burstChanges {
			now := begin + time.Duration(i)*burstPause/2
			b.add(now)
			require.Equal(t, i+1 >= burstChanges, b.active(now))
			require.False(t, b.active(now+burstPause))
		}
	}
}

func TestBurstDelaysNodesConfOnlyBriefly(t *testing.T) {
	const at = time.Hour
	b := burst{changes: burstChanges, last: at, replaced: at}
	require.True(t, b.postpones(at+journalIdle/2))
	require.False(t, b.postpones(at+journalIdle))
	b.add(at + journalLifetime/2)
	b.add(at + journalLifetime)
	require.False(t, b.postpones(at+journalLifetime))
	occasional := burst{changes: 1, last: at, replaced: at}
	require.False(t, occasional.postpones(at))
}

// In a burst, a slot that a node gains costs one sync, and survives a power loss as soon as the command has returned.
func TestBurstOfSlotChangesUsesTheJournal(t *testing.T) {
	dir := t.TempDir()
	disk := vfs.NewDisk(dir)
	s, _, err := openStore(disk, dir, "nodes.conf")
	require.NoError(t, err)
	defer s.close()
	m := cluster.New(cluster.Config{NodeTimeout: time.Second}, nil, 0, 1)
	d := &driver{store: s, machine: m, waiting: make([]waiter, 1), log: logger{discard{}}}
	require.NoError(t, d.saveOrJournal(new(m.Ready())))
	gain := func(slot slots.Slot) (operations []string) {
		begin := len(disk.Log())
		require.NoError(t, m.AddSlots(0, []slots.Range{{First: slot, Last: slot}}))
		s.burst = burst{changes: burstChanges - 1, last: clock() + time.Hour} // however slowly the test runs
		require.NoError(t, d.saveOrJournal(new(m.Ready())))
		for story, left := range disk.States(len(disk.Log())) {
			require.Contains(t, s.read(t, left), fmt.Sprintf(" %d\n", slot), story)
		}
		return disk.Log()[begin:]
	}
	gain(10)
	operations := gain(20)
	require.Len(t, operations, 2)
	require.Equal(t, "sync nodes.conf.journal", operations[1])

	disk.Fail("sync nodes.conf.journal", syscall.EIO, vfs.Always)
	require.Contains(t, gain(30), "rename nodes.conf.tmp nodes.conf")
	disk.Heal()

	gain(40)
	m.RequestSave()
	require.NoError(t, d.saveOrJournal(new(m.Ready())))
	text, err := vfs.ReadFile(disk, filepath.Join(dir, "nodes.conf"), maxConf)
	require.NoError(t, err)
	require.Contains(t, string(text), " 40\n", "after CLUSTER SAVECONFIG")
}

func TestJournalContinuesAfterADamagedRecord(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	t.Parallel()
	s, d, first, second := diskStore(t)
	require.NoError(t, s.save(first))
	require.NoError(t, s.appendJournal(second, true))
	size, third := s.journal.size, version(second, 1)
	require.NoError(t, s.appendJournal(third, true))
	whole, err := vfs.ReadFile(d, s.journalPath(), maxJournal)
	require.NoError(t, err)
	for at := range size {
		for _, b := range []byte("\x01\n1 ") {
			damaged := slices.Clone(whole)
			damaged[at] = b
			require.NoError(t, vfs.ReplaceUnsynced(d, s.path+".tmp", s.journalPath(), damaged))
			last, err := s.readJournal(first)
			require.NoError(t, err)
			require.Equal(t, string(third), string(last), "byte %d", at)
			require.Equal(t, b != whole[at], s.journal.ignored > 0, "byte %d", at)
		}
	}
}
