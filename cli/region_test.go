package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRegionUsage(t *testing.T) {
	for line, want := range map[string]string{
		"a:1 bogus":                    "list|switch NAME",
		"a:1 switch":                   "list|switch NAME",
		"a:1 list west":                "list|switch NAME",
		"switch west":                  "the cluster's address can be left out",
		"a:1 switch west --force":      "region switch does not take --force",
		"a:1 promote west --max-lag 1": "region promote does not take --max-lag",
		"a:1 switch west --drill":      "region switch does not take --drill",
		"a:1 off --dry-run":            "region off does not take --dry-run",
		"a:1 switch west --max-lag 0":  "must be a positive number",
	} {
		got := run(t, strings.Fields("region "+line)...)
		require.Equal(t, exitUsage, got.status, line)
		require.Contains(t, got.err, want, line)
	}
}
