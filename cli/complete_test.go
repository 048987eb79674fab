package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestComplete(t *testing.T) {
	words := func(line string) (out []string) {
		for _, c := range Complete(strings.Fields(line)) {
			require.NotEmpty(t, c.Help, c.Word)
			out = append(out, c.Word)
		}
		return out
	}
	for _, v := range subcommands {
		require.Contains(t, words(""), v.name)
		require.Contains(t, words("-a secret"), v.name)
		for _, name := range append(v.options, everySubcommand...) {
			refused := name == "profile" && v.withoutProfile
			require.Equal(t, !refused, slices.Contains(words("--yes "+v.name+" 7000"), "--"+name), "%s --%s", v.name, name)
		}
	}
	require.NotContains(t, words("backup"), "--weight")
	for _, line := range []string{"backup --to", "-a", "bogus", "call 7000 GET"} {
		require.Empty(t, words(line), line)
	}
}
