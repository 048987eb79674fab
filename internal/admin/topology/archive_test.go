package topology

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
)

func TestArchiveOfACluster(t *testing.T) {
	const off = "cluster_enabled:1\r\n"
	on := func(url, keys string, age int) string {
		return fmt.Sprintf("# Archive\r\narchive_url:%s\r\narchive_encryption:%s\r\narchive_restore_point_ms:%d\r\narchive_restore_point_age_ms:%d\r\n", url, keys, 60000-age, age)
	}
	current := on("s3://one", "none", 0)
	in := func(ids string) string { return current + "archive_store_id:" + ids + "\r\n" }
	for name, c := range map[string]struct {
		infos         [3]string // of two primaries and a replica
		text, warning string
	}{
		"off":              {[3]string{off, off, off}, "", ""},
		"oldest shard":     {[3]string{on("s3://one", "none", 2000), current, current}, "is 2s old (1970-01-01T00:00:58Z)", ""},
		"INFO refused":     {[3]string{current, "", current}, "is known for b:1", ""},
		"primary off":      {[3]string{current, off, current}, "is known for b:1", "but not for b:1."},
		"replica off":      {[3]string{current, current, off}, "is 0s old", "but not for c:1."},
		"different URL":    {[3]string{on("s3://two", "none", 0), current, current}, "s3://one is known for a:1", "archive-url than a:1."},
		"separate stores":  {[3]string{in("1"), in("2"), in("2")}, "There is no restore point", "b:1 and a:1 do not see"},
		"separate replica": {[3]string{in("1"), in("1"), in("2")}, "is 0s old", "a:1 and c:1 do not see"},
		"started together": {[3]string{in("2"), in("1 2"), current}, "is 0s old", ""},
		"different key":    {[3]string{current, current, on("s3://one", "age-1", 0)}, "is 0s old", "archive-encryption-key than c:1."},
	} {
		lines, err := ParseNodes("a a:1@2 myself,master - 0 0 1 connected 0-99\nb b:1@2 master - 0 0 2 connected 100-16383\n" +
			"c c:1@2 slave a 0 0 1 connected\nw w:1@2 master - 0 0 0 connected\n")
		require.NoError(t, err)
		v := &View{}
		for i, info := range append(c.infos[:], off) {
			v.Nodes = append(v.Nodes, &Node{Line: lines[i], Addr: lines[i].ID + ":1", Conn: &client.Conn{}, Info: &info})
		}
		v.Nodes[3].Witness = true
		archive, warnings := v.Archive()
		if c.text == "" {
			require.Nil(t, archive, name)
		} else {
			require.Contains(t, archive.Text, c.text, name)
		}
		if c.warning == "" {
			require.Empty(t, warnings, name)
		} else {
			require.Len(t, warnings, 1, name)
			require.Contains(t, warnings[0].Text, c.warning, name)
		}
	}
}
