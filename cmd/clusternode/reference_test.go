package main

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/cmdhelp"
)

var update = flag.Bool("update", false, "rewrite docs/reference/cli.md and the files in testdata")

const referenceIntro = `# Command-line reference

This page is generated from the help of each command by ` + "`make docs`" + `. [Cluster administration](../operate/cluster.md) explains the tasks, and the [directive reference](directives.md) lists the directives.
`

// allCommands returns a command and all commands below it.
func allCommands(c *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{c}
	for _, sub := range c.Commands() {
		all = append(all, allCommands(sub)...)
	}
	return all
}

func TestReferenceIsCurrent(t *testing.T) {
	const path = "../../docs/reference/cli.md"
	page := referenceIntro
	for _, c := range allCommands(rootCommand(nil, nil)) {
		help := cmdhelp.Text(c)
		if c.HasAvailableInheritedFlags() { // They are listed once, under the parent.
			help = strings.Replace(help, "\nCommon options:\n"+cmdhelp.Options(c.InheritedFlags()), "", 1)
		}
		page += fmt.Sprintf("\n%s %s\n\n```text\n%s```\n", strings.Repeat("#", max(2, len(strings.Fields(c.CommandPath())))), c.CommandPath(), help)
		if c.HasPersistentFlags() {
			page += "\nThese options apply to all of the subcommands.\n"
		}
	}
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(page), 0o644))
	}
	got, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, page, string(got), "docs/reference/cli.md is out of date; run make docs")
}

func TestHelpFitsTerminal(t *testing.T) {
	for _, c := range allCommands(rootCommand(nil, nil)) {
		for line := range strings.SplitSeq(cmdhelp.Text(c), "\n") {
			if len(line) > cmdhelp.Width {
				t.Errorf("%s: %d columns: %s", c.CommandPath(), len(line), line)
			}
		}
	}
}
