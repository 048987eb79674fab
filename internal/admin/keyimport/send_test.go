package keyimport

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/fakeconn"
	"clusternode/resp"
)

// SCAN repeats keys while the source's table shrinks. A MIGRATE that names a key twice would fail with BUSYKEY.
func TestImportNamesAKeyOnce(t *testing.T) {
	var got string
	source := &topology.Node{Conn: fakeconn.New(t, func(request string) string {
		got = request
		return "+OK\r\n"
	})}
	im := &Import{
		access: new(topology.Access), o: Options{Pipeline: 4}, source: source,
		batches: map[*topology.Node][]resp.Value{}, report: func(int, string) {},
	}
	losses, err := backup.NewImportLosses(im.access, new(topology.View), im.pinning)
	require.NoError(t, err)
	defer losses.Close()
	im.losses = losses
	to := &topology.Node{Addr: "a:1", Conn: new(client.Conn)}
	to.Host, to.Port = "10.0.0.2", 7000
	for i := range im.owners {
		im.owners[i] = to
	}
	require.NoError(t, im.enqueue([]resp.Value{{Str: "one"}, {Str: "two"}, {Str: "three"}, {Str: "one"}}))
	require.Equal(t, 1, strings.Count(got, "\r\none\r\n"), got)
	require.Equal(t, 3, im.imported)
}
