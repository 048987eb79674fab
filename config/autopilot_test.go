package config

import (
	"cmp"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAutopilotDirectives(t *testing.T) {
	for want, args := range map[string][]string{
		"cluster-autopilot requires cluster-enabled yes":      {"--cluster-autopilot", "join"},
		"cluster-shards requires cluster-autopilot":           {"--cluster-enabled", "yes", "--cluster-shards", "3"},
		"cluster-replicas requires cluster-autopilot":         {"--cluster-enabled", "yes", "--cluster-replicas", "0"},
		"cluster-balance requires cluster-autopilot":          {"--cluster-enabled", "yes", "--cluster-balance", "load"},
		"cluster-accept-data-loss requires cluster-autopilot": {"--cluster-enabled", "yes", "--cluster-accept-data-loss", "yes"},
	} {
		_, err := New().Load(args, nil)
		require.ErrorContains(t, err, want)
	}
	c := New()
	_, err := c.Load([]string{"--cluster-shards", "3", "--cluster-autopilot", "observe", "--cluster-enabled", "yes"}, nil)
	require.NoError(t, err)
	_, err = c.mayChange([]Pair{{Name: "cluster-shards"}}, true)
	require.ErrorContains(t, err, "use CLUSTER AUTOPILOT SCALE")
}

func TestRewriteKeepsEditsForTheNextStart(t *testing.T) {
	included := writeFile(t, "common.conf", "cluster-seeds a:1\n")
	head := "include " + Quote(included) + "\ncluster-enabled yes\n"
	path := writeFile(t, "redis.conf", head+"cluster-autopilot yes\ncluster-shards 3\n")
	c := New()
	_, err := c.Load([]string{path, "--cluster-replicas", "2"}, nil)
	require.NoError(t, err)
	nextStart := func(names ...string) (values []string) {
		require.NoError(t, c.Rewrite())
		next := New()
		_, err := next.Load([]string{path}, nil)
		require.NoError(t, err)
		for _, name := range names {
			values = append(values, next.String(name))
		}
		return values
	}
	require.ErrorContains(t, c.Set([]Pair{{"cluster-autopilot", "no"}}, true), "needs a restart")
	require.ErrorContains(t, New().Set([]Pair{{"cluster-autopilot", "join"}}, true), "needs a restart")
	require.NoError(t, c.Set([]Pair{{"cluster-autopilot", "observe"}}, true))
	require.Equal(t, []string{"observe"}, nextStart("cluster-autopilot"))

	require.NoError(t, os.WriteFile(included, []byte("cluster-seeds b:1\n"), 0o600))
	require.NoError(t, os.WriteFile(path, []byte(head+"cluster-autopilot join\ncluster-databases 16\n"), 0o600))
	for range 2 {
		require.Equal(t, []string{"join", "16", "0", "b:1", "2"},
			nextStart("cluster-autopilot", "cluster-databases", "cluster-shards", "cluster-seeds", "cluster-replicas"))
	}

	require.NoError(t, os.Remove(path))
	require.Equal(t, []string{"observe", "3"}, nextStart("cluster-autopilot", "cluster-shards"))
}

func TestRecordJoin(t *testing.T) {
	const before = "cluster-enabled yes\r\n# cluster-autopilot once\r\n  CLUSTER-AUTOPILOT \"once\"\r\nhz 11"
	included := writeFile(t, "common.conf", before)
	require.NoError(t, os.Chmod(included, 0o600))
	owner := cmp.Or(os.Geteuid(), 65532) // Root rewrites the file of another user.
	require.NoError(t, os.Chown(included, owner, -1))
	c := New()
	_, err := c.Load([]string{writeFile(t, "redis.conf", "include "+Quote(included))}, nil)
	require.NoError(t, err)
	require.NoError(t, c.Set([]Pair{{"hz", "12"}}, true))

	require.NoError(t, os.Rename(included, included+".away"))
	require.ErrorContains(t, c.RecordJoin(), "cannot rewrite "+included)
	require.Equal(t, "once", c.String("cluster-autopilot"))
	require.NoError(t, os.Rename(included+".away", included))

	require.NoError(t, c.RecordJoin())
	require.Equal(t, "join", c.String("cluster-autopilot"))
	after, err := os.ReadFile(included)
	require.NoError(t, err)
	require.Equal(t, "cluster-enabled yes\r\n# cluster-autopilot once\r\ncluster-autopilot join\r\nhz 11", string(after))
	info, err := os.Stat(included)
	require.NoError(t, err)
	require.EqualValues(t, 0o600, info.Mode().Perm())
	require.EqualValues(t, owner, info.Sys().(*syscall.Stat_t).Uid)
	require.NoError(t, c.Set([]Pair{{"cluster-autopilot", "once"}}, true))
	require.NoError(t, c.RecordJoin())
	require.Equal(t, "join", c.String("cluster-autopilot"))

	c = New()
	_, err = c.Load([]string{"--cluster-enabled", "yes", "--cluster-autopilot", "once"}, nil)
	require.NoError(t, err)
	require.ErrorContains(t, c.RecordJoin(), "does not come from a file")
	require.NoError(t, c.Set([]Pair{{"cluster-autopilot", "join"}}, true))
	require.NoError(t, c.RecordJoin())
}

func TestEditSeeds(t *testing.T) {
	path := writeFile(t, "redis.conf", "cluster-seeds a:1,b:1\r\ncluster-enabled yes\r\n"+
		"CLUSTER-SEEDS c:1\r\n# cluster-seeds a:1\r\n")
	dropFirst := func(entries []string) []string { return entries[1:] }
	c := New()
	_, err := c.Load([]string{path}, nil)
	require.NoError(t, err)
	require.NoError(t, c.EditSeeds(dropFirst))
	require.Equal(t, "b:1 c:1", c.String("cluster-seeds"))
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "cluster-enabled yes\r\ncluster-seeds \"b:1 c:1\"\r\n# cluster-seeds a:1\r\n", string(text))

	c = New()
	_, err = c.Load([]string{path, "--cluster-seeds", "x:1 y:1"}, nil)
	require.NoError(t, err)
	require.ErrorContains(t, c.EditSeeds(dropFirst), "does not come from a file")
	require.Equal(t, "x:1 y:1", c.String("cluster-seeds"))
}
