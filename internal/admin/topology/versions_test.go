package topology

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDescribeBuilds(t *testing.T) {
	const (
		old    = "# Server\r\nredis_version:7.2.4\r\nclusternode_version:0.1.0\r\nredis_git_sha1:00000000\r\nredis_git_dirty:0\r\n"
		dirty  = "# Server\r\nredis_version:7.2.4\r\nclusternode_version:0.3.0\r\nredis_git_sha1:0123abcd\r\nredis_git_dirty:1\r\n"
		valkey = "# Server\r\nredis_version:7.2.4\r\nvalkey_version:9.1.0\r\n"
	)
	describe := func(infos ...string) []string {
		v := &View{Builds: map[*Node]Build{}}
		for i, info := range infos {
			n := &Node{Addr: string(rune('a'+i)) + ":1"}
			v.Nodes, v.Builds[n] = append(v.Nodes, n), buildOf(info)
		}
		return v.DescribeBuilds()
	}
	require.Empty(t, describe("", ""))
	require.Equal(t, []string{"All nodes run clusternode 0.3.0 (0123abcd-dirty)."}, describe(dirty, dirty))
	require.Equal(t, []string{"clusternode 0.1.0 runs on a:1."}, describe(old, ""))
	require.Equal(t, []string{"clusternode 0.1.0 runs on b:1 d:1.", "clusternode 0.3.0 (0123abcd-dirty) runs on a:1.", "valkey 9.1.0 runs on c:1."},
		describe(dirty, old, valkey, old))
}

func TestCheckNoticesAnOlderReportedVersion(t *testing.T) {
	a, b, c := member(t, "a", "0-9"), member(t, "b", "10-19"), member(t, "c", "20-16383")
	const healthy = "# Health\r\nhealth_status:ok\r\n"
	a.Info = new(healthy + "setting_reported_redis_version:7.2.4\r\n")
	b.Info = new("# Server\r\nredis_version:7.2.4\r\n\r\n" + healthy) // as in 0.6.0
	c.Info = new(healthy + "setting_reported_redis_version:8.8.0\r\n")
	_, warnings := agree(a, b, c).Diagnose(false, &SlotDoubts{})
	require.Contains(t, fmt.Sprint(warnings), `reported-redis-version is "8.8.0" on c:1, but not on a:1`)
	require.Equal(t, 2, strings.Count(fmt.Sprint(warnings), "CONFIG SET reported-redis-version 8.8.0"))
}
