package gossip

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/sharedstate"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

// The test is not parallel. A transfer changes its source when a piece takes over 300 ms, and discards the late piece,
// so it makes little progress while the CPU-bound tests of this process delay every goroutine.
func TestSharedFileOfANode(t *testing.T) {
	testrun.Tier2(t)
	nodes := startCluster(t, 3, patient)
	a := nodes[0]
	repeat := func(what string, f func(m *cluster.Machine, now time.Duration) error) {
		poll.NoError(t, func() error { return a.Do(f) }, what)
	}
	repeat("the voters", func(m *cluster.Machine, now time.Duration) error { return m.SetVoters(now, 3) })
	change, since := cluster.SharedChange{ID: 1}, clock()
	read := func(m *cluster.Machine, now time.Duration) (err error) {
		change.Base, err = m.ReadShared(now, since)
		return err
	}
	require.ErrorContains(t, a.Do(read), "authenticated cluster bus")
	for _, secrets := range []Secrets{{Alternate: "s3cret", Optional: true}, {Current: "s3cret", Optional: true}, {Current: "s3cret"}} {
		for _, n := range nodes {
			require.NoError(t, n.SetSecrets(secrets))
		}
	}
	a.cfg.Secret = "s3cret"
	repeat("the read", read)
	change.State, _ = change.State.With(sharedstate.Change{Kind: sharedstate.Library, Name: "large", Value: strings.Repeat("x", 1<<20)})
	repeat("the change", func(m *cluster.Machine, now time.Duration) error {
		_, err := m.ChangeShared(now, change)
		return err
	})
	for _, n := range nodes {
		poll.Until(t, func() bool { return n.View().Shared().State.Sum() == change.State.Sum() }, "the state")
	}

	a.Close()
	conf := filepath.Join(a.cfg.Dir, "nodes.conf")
	info, err := os.Stat(conf + ".shared")
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode())
	for _, n := range nodes[1:] {
		n.Close()
	}
	a.start()
	shared := a.View().Shared()
	require.Equal(t, change.State.Sum(), shared.State.Sum(), "the first view has the saved state")
	require.False(t, shared.Confirmed)
	a.Close()

	require.NoError(t, os.WriteFile(conf+".shared", []byte("CNSHARED\x02"), 0o600))
	_, err = Start(a.cfg)
	require.ErrorIs(t, err, sharedstate.ErrNewer)
	require.NoError(t, os.Remove(conf))
	a.start()
	require.NoFileExists(t, conf+".shared", "a new node must not take it for its own")
}

func TestSharedFileIsRewrittenAfterAFailure(t *testing.T) {
	f := sharedFile{files: vfs.OS, path: filepath.Join(t.TempDir(), "nodes.conf.shared")}
	state, _ := new(sharedstate.State).With(sharedstate.Change{Kind: sharedstate.User, Name: "u"})
	list := []sharedstate.Held{{State: state, Version: 1, Committed: true}}
	require.NoError(t, f.save(list))
	require.NoError(t, os.Remove(f.path))
	require.Error(t, f.save(list))
	require.NoError(t, f.save(list))
	content, err := os.ReadFile(f.path)
	require.NoError(t, err)
	got, err := sharedstate.ParseFile(content)
	require.NoError(t, err)
	require.Equal(t, list, got)
}
