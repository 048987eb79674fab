package cmdhelp

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Width is the number of columns that help may use.
const Width = 80

const program = "clusternode"

// Usage returns the synopsis of a command, which need not be attached to the root command.
func Usage(c *cobra.Command) string {
	line := c.Use
	if c.HasParent() {
		line = c.Parent().CommandPath() + " " + line
	}
	return "Usage: " + program + " " + strings.TrimPrefix(line, program+" ")
}

// Text returns the help of a command.
func Text(c *cobra.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n%s\n", Usage(c), strings.TrimSpace(cmp.Or(c.Long, c.Short)))
	if c.HasAvailableSubCommands() {
		b.WriteString("\nSubcommands:\n")
		for _, sub := range c.Commands() {
			if !sub.Hidden {
				fmt.Fprintf(&b, "  %-12s %s\n", sub.Name(), sub.Short)
			}
		}
	}
	if c.HasAvailableLocalFlags() {
		b.WriteString("\nOptions:\n" + Options(c.LocalFlags()))
	}
	if c.HasAvailableInheritedFlags() {
		b.WriteString("\nCommon options:\n" + Options(c.InheritedFlags()))
	}
	if c.HasExample() {
		fmt.Fprintf(&b, "\nExample:\n  %s\n", strings.ReplaceAll(strings.TrimSpace(c.Example), "\n", "\n  "))
	}
	return b.String()
}

// Suggest returns the names of the subcommands that a mistyped word may stand for.
func Suggest(c *cobra.Command, word string) []string {
	if word == "" {
		return nil
	}
	c.SuggestionsMinimumDistance = 2
	return c.SuggestionsFor(word)
}

// Options lists flags with their descriptions. A switch is shown without the "[=true|false]" that pflag would add.
func Options(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	shown.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		plain := *f
		if f.Value.Type() == "bool" {
			plain.Value = struct{ pflag.Value }{f.Value} // hides IsBoolFlag
		}
		shown.AddFlag(&plain)
	})
	return shown.FlagUsagesWrapped(Width)
}
