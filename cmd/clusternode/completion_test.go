package main_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestCompletion has bash complete lines that are not finished.
func TestCompletion(t *testing.T) {
	t.Parallel()
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("there is no bash")
	}
	const script = `source <("$0" completion bash) && COMP_LINE="$0 $*" && complete -p clusternode >/dev/null || exit
COMP_WORDS=("$0" "$@") COMP_CWORD=$# COMP_TYPE=37 # menu completion omits the descriptions
__start_clusternode 2>/dev/null # compopt fails outside a real completion
echo "${COMPREPLY[*]}"`
	for _, c := range []struct {
		words []string // the cursor is behind the last one
		want  string
	}{
		{[]string{"cl"}, "cluster"},
		{[]string{"--maxmemory-p"}, "--maxmemory-policy"},
		{[]string{"--port", "6379", "--maxmemory-p"}, "--maxmemory-policy"},
		{[]string{"--port", ""}, ""},
		{[]string{"cluster", "re"}, "reshard rebalance restore restart"},
		{[]string{"cluster", "backup", "127.0.0.1", ":", "7000", "--to"}, "--to"}, // bash takes addresses apart
		{[]string{"cluster", "backup", "--to", ""}, ""},
		{[]string{"local", "--pri"}, "--primaries"},
		{[]string{"local", "--requirep"}, "--requirepass"},
		{[]string{"help", "cluster", "cr"}, "create"},
		{[]string{"local", "--port", ""}, ""},
		{[]string{"check-aof", "--fix", "--t"}, "--truncate-to-timestamp"},
		{[]string{"check-rdb", ""}, ""},
		{[]string{"completion", ""}, "bash fish zsh"},
	} {
		out, err := exec.Command(bash, append([]string{"-c", script, program(t).Path}, c.words...)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Equal(t, c.want, strings.TrimSpace(string(out)), c.words)
	}
	status, out := run(t, "completion", "tcsh")
	require.Equal(t, 2, status)
	require.Contains(t, out, "Usage: clusternode completion bash|fish|zsh")
}
