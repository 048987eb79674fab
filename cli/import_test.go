package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/topology"
	"clusternode/resp"
)

// TestImportNamesAKeyOnce: SCAN repeats keys while the source's table shrinks, and of two in one MIGRATE the second would find the first.
func TestImportNamesAKeyOnce(t *testing.T) {
	var got string
	source := &topology.Node{Conn: played(t, func(request string) string {
		got = request
		return "+OK\r\n"
	})}
	s := &session{o: options{pipeline: 4}, out: &printer{out: io.Discard, quiet: true}}
	im := &importer{mover: mover{s: s, progress: newProgress(s.out, 3)}, source: source, keys: map[*topology.Node][]resp.Value{}}
	losses, err := backup.NewImportLosses(&s.Access, new(topology.View), im.pinning, false)
	require.NoError(t, err)
	defer losses.Close()
	im.losses = losses
	to := member(t, "a", "")
	to.Host, to.Port = "10.0.0.2", 7000
	for i := range im.owners {
		im.owners[i] = to
	}
	require.NoError(t, im.found([]resp.Value{{Str: "one"}, {Str: "two"}, {Str: "three"}, {Str: "one"}}))
	require.Equal(t, 1, strings.Count(got, "\r\none\r\n"), got)
	require.Equal(t, 3, im.progress.done)
}
