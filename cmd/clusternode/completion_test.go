package main_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/cli"
	"clusternode/internal/testing/testrun"
)

// TestCompletion has bash complete lines that are not finished.
func TestCompletion(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("there is no bash")
	}
	const script = `source <("$0" completion bash) && COMP_LINE="$0 $*" && complete -p clusternode >/dev/null || exit
COMP_WORDS=("$0" "$@") COMP_CWORD=$# COMP_TYPE=37 # menu completion omits the descriptions
__start_clusternode 2>/dev/null # compopt fails outside a real completion
echo "${COMPREPLY[*]}"`
	subcommands := func(prefix string) string {
		var names []string
		for _, c := range cli.Command(nil).Commands() {
			if strings.HasPrefix(c.Name(), prefix) {
				names = append(names, c.Name())
			}
		}
		require.NotEmpty(t, names)
		return strings.Join(names, " ")
	}
	for _, c := range []struct {
		words []string // the cursor is behind the last one
		want  string
	}{
		{[]string{"cl"}, "cluster"},
		{[]string{"--maxmemory-p"}, "--maxmemory-policy"},
		{[]string{"--port", "6379", "--maxmemory-p"}, "--maxmemory-policy"},
		{[]string{"--port", ""}, ""},
		{[]string{"cluster", "re"}, subcommands("re")},
		{[]string{"cluster", "backup", "127.0.0.1", ":", "7000", "--to"}, "--to"}, // bash takes addresses apart
		{[]string{"cluster", "backup", "--to", ""}, ""},
		{[]string{"local", "--pri"}, "--primaries"},
		{[]string{"local", "--requirep"}, "--requirepass"},
		{[]string{"help", "cluster", "cr"}, subcommands("cr")},
		{[]string{"local", "--port", ""}, ""},
		{[]string{"check-aof", "--fix", "--t"}, "--truncate-to-timestamp"},
		{[]string{"check-rdb", ""}, ""},
		{[]string{"completion", ""}, "bash fish zsh"},
	} {
		out, err := exec.Command(bash, append([]string{"-c", script, program(t).Path}, c.words...)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.ElementsMatch(t, strings.Fields(c.want), strings.Fields(string(out)), c.words)
	}
	status, out := run(t, "completion", "tcsh")
	require.Equal(t, 2, status)
	require.Contains(t, out, "Usage: clusternode completion bash|fish|zsh")
}
