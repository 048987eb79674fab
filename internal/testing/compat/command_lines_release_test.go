//go:build release

package compat

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"

	"clusternode/internal/testing/testrun"
)

// A command line with which 0.5.0 starts keeps its meaning.
func TestCommandLinesKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	bin := fifthRelease.binary(t)
	for seed := range uint64(testrun.Count(500, 3000)) {
		args, names := commandLine(seed)
		names = append(names, "bind")
		want := theirValues(t, bin, args, names)
		if want != nil && !unusableAddress.MatchString(want[len(want)-1]) {
			got, err := ourValues(args, names)
			assert.Equal(t, want, got, "seed %d: %q: %v", seed, args, err)
		}
	}
}

// unusableAddress finds a quote, a tab or an empty word. Only because no port is opened does 0.5.0 start with that.
var unusableAddress = regexp.MustCompile(`["'\t]|^ |  | $`)
