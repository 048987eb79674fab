//go:build integration && !race

package mixed

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	admin "clusternode/internal/admin/client"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

// endsWithList reports whether the last argument of a command may be repeated, so that one more word is data.
func endsWithList(doc resp.Value) bool {
	args := admin.Field(doc, "arguments").Elems
	if len(args) == 0 {
		return false
	}
	last := args[len(args)-1]
	return strings.Contains(admin.Field(last, "flags").String(), "multiple") || endsWithList(last)
}

// A replica, the replay of another server's AOF, and restore all stop at a command that fails. So none of them drops
// an option of a newer server, provided that each write refuses it.
func TestEveryWriteRefusesAnUnknownOption(t *testing.T) {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	s := open(t, testserver.Start(t, bin, testserver.Options{Args: commonArgs}))
	defer s.Close()
	writes := s.do("ACL", "CAT", "write").Elems
	g := newGenerator(target{}, 1, 0)
	ignores := map[string]string{}
	for _, f := range families {
		if f.heavy || f.modal {
			continue
		}
		for range 10 * len(f.templates) {
			for _, args := range g.expand(f) {
				name := strings.ToLower(args[0])
				if !slices.ContainsFunc(writes, func(v resp.Value) bool { return v.Str == name }) || name == "migrate" {
					continue
				}
				reply, err := s.Do(append(slices.Clone(args), "NEWOPTION")...)
				require.NoError(t, err)
				if !reply.IsError() && !endsWithList(s.do("COMMAND", "DOCS", name).Elems[1]) {
					ignores[name] = strings.Join(args, " ")
				}
				_, err = s.Do(args...)
				require.NoError(t, err)
			}
		}
	}
	// The modules of Redis 8.8 ignore further words here, and replicate them. A replica must apply such a command.
	assert.Equal(t, []string{"bf.reserve", "json.arrpop", "tdigest.merge"}, slices.Sorted(maps.Keys(ignores)), ignores)
}
