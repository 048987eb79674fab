package member

import (
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/netaddr"
	"clusternode/internal/observe/health"
)

var someMembers = []netaddr.Node{{Host: "10.0.0.1", Port: 1}, {Host: "a.test", Port: 1}, {Host: "10.0.0.2", Port: 1}, {Host: "127.0.0.1", Port: 3}}

func resolveTestNames(seeds []netaddr.Node) (found [][]netip.Addr) {
	old, member := netip.MustParseAddr("10.0.0.9"), netip.MustParseAddr("10.0.0.2")
	for _, seed := range seeds {
		found = append(found, map[string][]netip.Addr{"all.test": {old, member}, "old.test": {old}, "balancer.test": {old}}[seed.Host])
	}
	return found
}

func TestStaleSeeds(t *testing.T) {
	for seeds, want := range map[string]string{
		"10.0.0.1:1 10.0.0.2:1@5 127.0.0.1:1": "",
		"10.0.0.1:1 10.0.0.9:1 10.0.0.2:2":    "10.0.0.9:1 10.0.0.2:2",
		"127.0.0.1:3 127.0.0.2:3":             "127.0.0.2:3",
		"10.0.7.7:1 10.0.7.8:1":               "10.0.7.7:1 10.0.7.8:1",
		"192.168.0.1:1 10.0.0.1:7000":         "",
		"all.test:1":                          "",
		"balancer.test:1 10.0.0.1:1":          "",
		"A.test:1 all.test:1":                 "",
		"a.test:1 old.test:1 gone.test:1":     "old.test:1 gone.test:1",
	} {
		require.Equal(t, health.StaleSeeds{Entries: want, NeedsRestart: true}, newSeedJudge(seeds, "", resolveTestNames).judge(someMembers), seeds)
	}
}

func TestEditedSeedsCountWithoutARestart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "conf")
	write := func(text string) { require.NoError(t, os.WriteFile(path, []byte(text), 0o600)) }
	write("port 1\ncluster-seeds \"10.0.0.1:1 10.0.0.9:1\"\n")
	j, overridden := newSeedJudge("10.0.0.1:1 10.0.0.9:1", path, nil), newSeedJudge("10.0.0.9:1", path, nil)
	require.Equal(t, health.StaleSeeds{Entries: "10.0.0.9:1"}, j.judge(someMembers))
	write("# cluster-seeds 10.0.0.9:1\ncluster-seeds 10.0.0.1:1,10.0.0.2:1\n")
	require.Empty(t, j.judge(someMembers).Entries)
	require.Equal(t, health.StaleSeeds{Entries: "10.0.0.9:1", NeedsRestart: true}, overridden.judge(someMembers))
}
