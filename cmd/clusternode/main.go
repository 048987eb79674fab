package main

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"clusternode/cli"
	"clusternode/config"
	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/admin/local"
	"clusternode/internal/sys/daemon"
	"clusternode/internal/sys/osproc"
	"clusternode/server"
)

func main() {
	daemon.OwnArgs()
	os.Exit(run(os.Args[1:]))
}

// run executes a command line and returns the exit status.
func run(args []string) int {
	if len(args) == 0 || isNodeArgument(args[0]) { // a node does not need the command tree
		return runNode(newConfig(os.Args[0]), args)
	}
	status := 0
	root := rootCommand(args, &status)
	switch first := args[0]; {
	case first == "-v" || first == "--version":
		args = []string{"version"}
	case first == "-h" || first == "--help":
		args = []string{"help"}
	case slices.Contains(shadowedByFiles, first) && isFile(first):
		return runNode(newConfig(os.Args[0]), args)
	case first == cobra.ShellCompRequestCmd || first == cobra.ShellCompNoDescRequestCmd:
	case !slices.ContainsFunc(root.Commands(), func(c *cobra.Command) bool { return c.Name() == first }):
		if hint := suggestion(root, first); hint != "" && !isFile(first) {
			fmt.Fprintf(os.Stderr, "clusternode: %q is not a subcommand or a configuration file.\n%s", first, hint)
			return 1
		}
		return runNode(newConfig(os.Args[0]), args)
	}
	root.SetArgs(args)
	if root.Execute() != nil {
		return 2
	}
	return status
}

// isNodeArgument reports whether the first argument looks like a path, a pattern or a directive.
// If it is wrong, it gets the error message of Redis, and no suggested subcommand.
func isNodeArgument(word string) bool {
	switch word {
	case "-v", "--version", "-h", "--help":
		return false
	}
	return strings.HasPrefix(word, "-") || strings.ContainsAny(word, "/.*?[")
}

// newConfig returns the defaults for the name under which the program runs.
func newConfig(program string) *config.Config {
	if name := filepath.Base(program); strings.Contains(name, "redis-sentinel") || strings.Contains(name, "valkey-sentinel") {
		return config.NewSentinel()
	}
	return config.New()
}

// shadowedByFiles are the subcommands whose names the first release accepted as configuration files.
var shadowedByFiles = []string{"help", "version", "kube-hook", "init", cobra.ShellCompRequestCmd, cobra.ShellCompNoDescRequestCmd}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// rootCommand builds the command tree for a command line. The subcommand that runs stores its exit status in status.
func rootCommand(line []string, status *int) *cobra.Command {
	cobra.EnableCommandSorting = false
	root := &cobra.Command{
		Use: "clusternode [/path/to/redis.conf|-] [--directive value ...]",
		Long: `Runs one node, as redis-server does. Directives come from a configuration file,
standard input ("-") or the command line, which takes precedence.

With --sentinel, or under the name redis-sentinel or valkey-sentinel, it runs a
sentinel instead. A sentinel needs a writable configuration file.

Run "clusternode SUBCOMMAND" for other tasks, and "clusternode help SUBCOMMAND"
for their options.`,
		Example: `clusternode /etc/redis/6379.conf --loglevel verbose
clusternode --port 7777 --cluster-enabled yes
clusternode /etc/redis/sentinel.conf --sentinel
echo 'maxmemory 128mb' | clusternode -
clusternode local --primaries 3 --port 7000
clusternode init --out prod 10.0.0.{1..6}
clusternode cluster check 127.0.0.1:7000`,
		Args:               cobra.ArbitraryArgs,
		DisableFlagParsing: true,
		ValidArgsFunction:  completeDirectives,
	}
	root.Flags().BoolP("help", "h", false, "print this help")
	root.Flags().BoolP("version", "v", false, "print the version")
	root.SetHelpFunc(func(c *cobra.Command, _ []string) { fmt.Print(cmdhelp.Text(c)) })
	add := func(c *cobra.Command, run func(args []string) int) {
		c.DisableFlagParsing = true
		c.Run = func(_ *cobra.Command, args []string) {
			if len(args) == 1 && (args[0] == "-h" || args[0] == "--help") {
				c.HelpFunc()(c, nil)
				return
			}
			*status = run(args)
		}
		c.Flags().BoolP("help", "h", false, "print this help")
		root.AddCommand(c)
	}
	development := local.Command()
	development.ValidArgsFunction = completeDirectives
	add(development, func(args []string) int {
		hidePasswords()
		return local.Run(args, os.Stdout, os.Stderr)
	})
	add(initCommand(), func(args []string) int { return runInit(args, os.Stdout, os.Stderr) })
	root.AddCommand(cli.Command(func() { *status = runCluster(line[1:]) }))
	add(healthCommand(), func(args []string) int {
		hidePasswords()
		return runHealth(args, os.Stderr)
	})
	add(checkRDBCommand(), func(args []string) int { return runCheckRDB(args, os.Stdout, os.Stderr) })
	add(checkAOFCommand(), func(args []string) int { return runCheckAOF(args, os.Stdin, os.Stdout, os.Stderr) })
	add(kubeHookCommand(), func(args []string) int { return runKubeHook(args, os.Stdout, os.Stderr) })
	add(completionCommand(), func(args []string) int { return runCompletion(root, args) })
	add(&cobra.Command{
		Use: "version", Short: "print the version", ValidArgsFunction: cobra.NoFileCompletions,
		Long: "Prints the version line of redis-server, followed by clusternode's own version.",
	}, runVersion)

	// cobra's help command completes topics, but succeeds for unknown ones.
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"})
	help.Use, help.Short, help.Long = "help [SUBCOMMAND ...]", "print help for a subcommand", "Prints help for a subcommand."
	help.Example = "clusternode help cluster create"
	root.RemoveCommand(help)
	add(help, func(args []string) int { return runHelp(root, args) })
	return root
}

// buildRevision returns the commit of the binary and its dirty flag, as Redis prints them.
func buildRevision() (commit string, modified int) {
	commit, dirty := osproc.BuildRevision()
	if dirty {
		modified = 1
	}
	return commit, modified
}

func runVersion([]string) int {
	commit, modified := buildRevision()
	fmt.Printf("Redis server v=%s sha=%s:%d malloc=arena bits=%d build=%s clusternode=%s\n",
		config.Version, commit, modified, 32<<(^uint(0)>>63), runtime.Version(), server.Version)
	return 0
}

func runHelp(root *cobra.Command, args []string) int {
	topic, rest, _ := root.Find(args) // It cannot fail, because the root accepts any arguments.
	if len(rest) > 0 && topic.HasSubCommands() {
		fmt.Fprintf(os.Stderr, "clusternode help: unknown subcommand %q\n%s", rest[0], suggestion(topic, rest[0]))
		return 2
	}
	fmt.Print(cmdhelp.Text(topic))
	return 0
}

// suggestion lists the commands below parent whose names resemble a word. It returns "" if there are none.
func suggestion(parent *cobra.Command, word string) string {
	var b strings.Builder
	for _, c := range append([]*cobra.Command{parent}, parent.Commands()...) {
		for _, name := range cmdhelp.Suggest(c, word) {
			fmt.Fprintf(&b, "  %s %s\n", c.CommandPath(), name)
		}
	}
	// cobra never suggests its help command.
	if !parent.HasParent() {
		standIn := &cobra.Command{}
		standIn.AddCommand(&cobra.Command{Use: "help", Run: func(*cobra.Command, []string) {}})
		if len(cmdhelp.Suggest(standIn, word)) > 0 {
			b.WriteString("  clusternode help\n")
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return "Did you mean:\n" + b.String()
}
