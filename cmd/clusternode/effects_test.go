package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
)

// readInTime are the directives that CONFIG SET changes and that have neither a
// hook nor a Var: where they are read again.
var readInTime = map[string]string{
	"dbfilename":            "by every save and full resynchronization",
	"masterauth":            "at every connection to the primary",
	"masteruser":            "at every connection to the primary",
	"replica-announce-ip":   "at every connection to the primary",
	"replica-announce-port": "at every connection to the primary",
	"repl-diskless-load":    "by every full resynchronization",
	"replica-announced":     "by INFO",
	"replica-priority":      "by INFO",

	"cluster-shared-users":     "from the shared state",
	"cluster-shared-functions": "from the shared state",
}

// checkEffects checks that the nodes use each built directive, and that they would notice a change by CONFIG SET.
func checkEffects(t *testing.T, nodes ...*config.Config) {
	for _, d := range config.Directives {
		if d.Status != config.Built {
			continue
		}
		var uses config.Use
		for _, cfg := range nodes {
			uses |= cfg.Uses(d)
		}
		require.NotZero(t, uses, "%s is accepted but never read", d.Name)
		if !d.Immutable() && uses&(config.UseHook|config.UseVar) == 0 {
			require.NotEmpty(t, readInTime[d.Name], "CONFIG SET %s: nothing shows that a new value takes effect", d.Name)
		}
	}
}
