//go:build integration

package searchtest_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestToolsRefuseAClusterThatCannotStoreIndexes(t *testing.T) {
	t.Parallel()
	source := startNode(t)
	source.script(defineBooksAndTerms)
	source.addBooks(20)
	var nodes []*node
	for range 3 {
		nodes = append(nodes, startNode(t, "cluster-enabled yes", "cluster-voters 0"))
	}
	require.NoError(t, testserver.Form(testserver.Shards(3), nodes...))
	secret := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(secret, []byte(strings.Repeat("s", 32)), 0o600))
	sides := nodes[0].Addr + " --yes --from " + source.Addr

	// refused returns the advised commands.
	refused := func(reason string) (commands []string) {
		for _, tool := range []string{"sync " + sides + " --cutover", "import " + sides} {
			output, status := runTool(t.Context(), t, tool)
			require.Equal(t, 1, status, output)
			require.Contains(t, output, "(the target cluster has "+reason+")")
			commands = regexp.MustCompile(`rotate-secret \S+ --new-file FILE( --finish)?|voters \S+ set 3`).FindAllString(output, -1)
			require.NotEmpty(t, commands, output)
			require.NotContains(t, output, commands[len(commands)-1]+";")
			require.Equal(t, "20", source.line("DBSIZE").Str)
			for _, n := range nodes {
				require.Equal(t, "0", n.line("DBSIZE").Str)
			}
		}
		return commands
	}
	commands := refused("no cluster-secret and no fixed voters")
	requireTool(t, commands[len(commands)-1]+" --yes")
	for _, command := range refused("no cluster-secret") {
		requireTool(t, strings.Replace(command, "FILE", secret, 1)+" --yes --no-save") // The nodes have no configuration file.
	}
	require.Contains(t, requireTool(t, "import "+sides), "Search indexes imported: 1")
	awaitDefinitions(source.definitions(), nodes...)
}
