package topology

import (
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
