//go:build oracle

package config

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// ownDefaults are the directives whose default differs by intent.
var ownDefaults = []string{"hide-user-data-from-log", "cluster-blacklist-ttl"}

// Every directive that a current server shows loads with the value that it shows.
func TestOracleNewerDirectivesLoad(t *testing.T) {
	for _, name := range []string{"redis88", "valkey91"} {
		t.Run(name, func(t *testing.T) {
			bin, err := testserver.Oracle(name)
			require.NoError(t, err)
			pairs := do(t, start(t, bin, testserver.Options{}), "CONFIG", "GET", "*").Elems
			require.NotEmpty(t, pairs)
			for i := 0; i < len(pairs); i += 2 {
				directive, value := pairs[i].Str, pairs[i+1].Str
				if Lookup(directive) == Lookup("replicaof") { // no file can spell its empty value
					continue
				}
				if _, err := New().Load([]string{"-"}, strings.NewReader(directive+" "+Quote(value))); err != nil {
					t.Errorf("%s %q: %v", directive, value, err)
				}
				if d := Lookup(directive); d != nil && d.is(newer) && !slices.Contains(ownDefaults, directive) {
					require.Equal(t, value, d.Default(), directive)
				}
			}
		})
	}
}
