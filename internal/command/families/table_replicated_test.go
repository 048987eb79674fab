package families

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
)

func TestLookupReplicated(t *testing.T) {
	for line, want := range map[string]core.ClientFlags{
		"DEL k": core.ClientPrimary | core.ClientImports, "exec": core.ClientPrimary | core.ClientImports, "SELECT 1": core.ClientPrimary | core.ClientImports,
		"FLUSHALL": core.ClientPrimary, "FUNCTION LOAD code": core.ClientPrimary, "FUNCTION DUMP": 0, "FUNCTION unknown": 0,
		"CONFIG SET dir /": 0, "DEBUG RELOAD": 0, "EVAL code 0": 0, "FCALL f 0": 0, "MIGRATE host 1 k 0 1": 0, "GET k": 0,
	} {
		table, args := core.NewTable(nil, All()...), bytes.Fields([]byte(line))
		name := strings.ToLower(string(args[0]))
		require.NoError(t, table.Rename(name, ""))
		require.Nil(t, table.Lookup(args[0]))
		for _, flags := range []core.ClientFlags{core.ClientAuthenticated, core.ClientPrimary, core.ClientImports} {
			var spec *core.Spec
			if want&flags != 0 {
				spec = table.Original(name)
				require.NotNil(t, spec)
			}
			require.Same(t, spec, table.LookupReplicated(&core.Client{Flags: flags}, args), line)
		}
	}
}
