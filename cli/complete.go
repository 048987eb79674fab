package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Candidate is a word that may stand at a place of the command line.
type Candidate struct{ Word, Help string }

// completeAfterOptions offers the subcommands after leading options, where cobra does not.
func completeAfterOptions(_ *cobra.Command, before []string, prefix string) (out []cobra.Completion, _ cobra.ShellCompDirective) {
	if len(before) > 0 && !strings.HasPrefix(prefix, "-") {
		for _, c := range Complete(before) {
			if strings.HasPrefix(c.Word, prefix) && !strings.HasPrefix(c.Word, "-") {
				out = append(out, cobra.CompletionWithDesc(c.Word, c.Help))
			}
		}
	}
	return out, cobra.ShellCompDirectiveDefault
}

// Complete are the words that may stand behind "cluster" and the words before. For values of options and for addresses there are none.
func Complete(before []string) (out []Candidate) {
	var v *subcommand
	words := 0
	for i := 0; i < len(before); i++ {
		name, isOption := optionName(before[i])
		if !isOption {
			if words++; words == 1 {
				if v = lookupSubcommand(before[i]); v == nil {
					return nil
				}
			}
			continue
		}
		if p := findOption(name); p != nil && p.arg != "" { // its value follows
			if i++; i == len(before) {
				return nil
			}
		}
	}
	switch {
	case v == nil:
		v = &subcommand{}
		for _, v := range subcommands {
			out = append(out, Candidate{v.name, v.summary})
		}
	case v == &callSubcommand && words > 2: // the command's own words
		return nil
	}
	for _, name := range slices.Concat(v.options, everySubcommand) {
		if name == "profile" && v.withoutProfile {
			continue
		}
		out = append(out, Candidate{"--" + name, v.option(name).help})
	}
	return out
}
