package cluster

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConfFormatVersion(t *testing.T) {
	const current = " node-format 1"
	written := string(lone(nil).conf())
	require.Contains(t, written, current+" ")
	parse := func(prefix, version string) error {
		_, err := ParseConf([]byte(prefix + strings.Replace(written, current, version, 1)))
		return err
	}
	require.NoError(t, parse("", current))
	require.NoError(t, parse("", ""))
	require.ErrorContains(t, parse("", " node-format 6"), "format version 6")
	require.ErrorContains(t, parse("a line in a new syntax\n", " node-format 6"), "format version 6")
	for _, bad := range []string{"0", "-1", "one"} {
		require.ErrorContains(t, parse("", " node-format "+bad), "must be an integer")
	}
}
