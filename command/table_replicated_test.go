package command

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLookupReplicated(t *testing.T) {
	for line, want := range map[string]ClientFlags{
		"DEL k": ClientPrimary | ClientImports, "exec": ClientPrimary | ClientImports, "SELECT 1": ClientPrimary | ClientImports,
		"FLUSHALL": ClientPrimary, "FUNCTION LOAD code": ClientPrimary, "FUNCTION DUMP": 0, "FUNCTION unknown": 0,
		"CONFIG SET dir /": 0, "DEBUG RELOAD": 0, "EVAL code 0": 0, "FCALL f 0": 0, "MIGRATE host 1 k 0 1": 0, "GET k": 0,
	} {
		table, args := NewTable(nil, Families()...), bytes.Fields([]byte(line))
		name := strings.ToLower(string(args[0]))
		require.NoError(t, table.Rename(name, ""))
		require.Nil(t, table.Lookup(args[0]))
		for _, flags := range []ClientFlags{ClientAuthenticated, ClientPrimary, ClientImports} {
			var spec *Spec
			if want&flags != 0 {
				spec = table.Original(name)
				require.NotNil(t, spec)
			}
			require.Same(t, spec, table.LookupReplicated(&Client{Flags: flags}, args), line)
		}
	}
}
