package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"clusternode/config"
	"clusternode/internal/admin/cmdhelp"
)

func completionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "completion bash|fish|zsh",
		Short: "print a shell completion script",
		Long:  "Prints a script that completes subcommands, options and directives.",
		Example: `source <(clusternode completion bash)
source <(clusternode completion zsh)
clusternode completion fish | source`,
		ValidArgs: []string{"bash", "fish", "zsh"},
	}
}

// bashFallback makes cobra's script work without the bash-completion package.
const bashFallback = `
if ! declare -F _get_comp_words_by_ref >/dev/null; then
    __clusternode_init_completion() {
        COMPREPLY=()
        words=("${COMP_WORDS[@]}") cword=$COMP_CWORD cur=${COMP_WORDS[COMP_CWORD]}
    }
fi
`

// runCompletion prints a completion script and returns the exit status.
func runCompletion(root *cobra.Command, args []string) int {
	var err error
	switch shell := strings.Join(args, " "); {
	case shell == "bash":
		if err = root.GenBashCompletionV2(os.Stdout, true); err == nil {
			_, err = fmt.Print(bashFallback)
		}
	case shell == "zsh":
		err = root.GenZshCompletion(os.Stdout)
	case shell == "fish":
		err = root.GenFishCompletion(os.Stdout, true)
	case len(args) > 1 && args[0] == "words":
		err = completeWords(args[1:])
	default:
		fmt.Fprintln(os.Stderr, cmdhelp.Usage(completionCommand()))
		return 2
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "clusternode completion: %v\n", err)
		return 1
	}
	return 0
}

// completeWords answers the scripts of the first release, which users may have installed. They expect cobra's output
// without its final ":directive" line.
func completeWords(words []string) error {
	var out strings.Builder
	root := rootCommand(nil, new(int))
	root.SetArgs(append([]string{cobra.ShellCompRequestCmd}, words...))
	root.SetOut(&out)
	root.SetErr(io.Discard)
	if err := root.Execute(); err != nil {
		return err
	}
	lines := slices.Collect(strings.Lines(out.String()))
	_, err := fmt.Print(strings.Join(lines[:max(len(lines)-1, 0)], ""))
	return err
}

// completeDirectives offers the directives that a command does not declare as its own options.
func completeDirectives(c *cobra.Command, before []string, prefix string) (out []cobra.Completion, _ cobra.ShellCompDirective) {
	isValue := len(before) > 0 && strings.HasPrefix(before[len(before)-1], "--")
	if strings.HasPrefix(prefix, "-") && !isValue {
		for _, d := range config.Directives {
			if d.Status == config.Built && strings.HasPrefix("--"+d.Name, prefix) && c.Flags().Lookup(d.Name) == nil {
				out = append(out, "--"+d.Name)
			}
		}
	}
	return out, cobra.ShellCompDirectiveDefault
}
