package acl

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/families"
)

// Valkey's name of a subcommand shares the permission of Redis' name, under which the rule is saved.
func TestSubcommandAliases(t *testing.T) {
	table := families.NewSentinelTable(nil)
	users, err := Declare(NewRegistry(NewCatalog(table)).Options(), nil, "u", []string{"on", "+sentinel", "-sentinel|PRIMARIES", "-sentinel|master"})
	require.NoError(t, err)
	require.Contains(t, users[0].String(), " -@all +sentinel -sentinel|masters -sentinel|master")
	for line, want := range map[string]bool{"sentinel masters": false, "sentinel primaries": false, "sentinel primary m": false, "sentinel myid": true} {
		args := bytes.Fields([]byte(line))
		spec, _ := table.Resolve(args)
		require.Equal(t, want, new(Checker).Check(users[0], spec, args, 0).Reason == Allowed, line)
	}
}
