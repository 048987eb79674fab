//go:build oracle

package compat

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// A command line with which Redis or Valkey starts has the same meaning here.
func TestOracleCommandLines(t *testing.T) {
	testrun.Tier2(t)
	for _, name := range []string{"redis72", "redis88", "valkey91"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bin, err := testserver.Oracle(name)
			require.NoError(t, err)
			for seed := range uint64(testrun.Count(500, 3000)) {
				args, names := commandLine(seed)
				got, err := ourValues(args, names)
				if want := theirValues(t, bin, args, names); want != nil && !differsByIntent(names, got, err) {
					assert.Equal(t, want, got, "seed %d: %q: %v", seed, args, err)
				}
			}
		})
	}
}

// differsByIntent reports whether a list has unbalanced quotes, which the others take for an empty list, or keeps the
// meaning that it had in 0.5.0.
func differsByIntent(names, values []string, err error) bool {
	if err != nil {
		return strings.Contains(err.Error(), "Unbalanced quotes")
	}
	for i, name := range names {
		quotedHost := (name == "replicaof" || name == "bind") && strings.ContainsAny(values[i], `"'`)
		emptyChanges := name == "save" && strings.Contains(values[i], " 0")
		if quotedHost || emptyChanges {
			return true
		}
	}
	return false
}
