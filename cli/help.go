package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const overallDescription = `Administers a cluster of clusternode, Redis or Valkey nodes through their client
ports. HOST:PORT is any node of the cluster. It may also be a PORT on this
machine, a HOST with port 6379, or a URL: redis://USER:PASSWORD@HOST:PORT, or
rediss:// for TLS. It may stand before or after an action such as "list".

With --profile FILE or CLUSTERNODE_PROFILE, leave out the address, the password
and the TLS options. The first node of the profile that answers is used. Its
password goes only to its nodes, the members of their cluster, and nodes with a
certificate of its CA.

A time may be an age such as '10m ago', a size 1.5gb or 1GiB, and MILLISECONDS a
duration such as 30s.

Options may appear anywhere and may be spelled as in redis-cli, for example
--cluster-replicas for --replicas. Add --help to a subcommand for its options.

A subcommand reconnects after a closed connection, waits up to a minute for a
temporary error such as BUSY or CLUSTERDOWN, and continues if its terminal is
closed. Ctrl-C or SIGTERM stops it at a safe point.

The exit status is 0 on success, 1 if problems were found or the operation
failed, and 2 if the command line is invalid.`

// Command describes "cluster" and its subcommands to cobra, for help and completion. Executing any of them calls run,
// which should pass the original arguments to [Run]: cobra cannot parse the syntax of redis-cli.
func Command(run func()) *cobra.Command {
	define := func(c *cobra.Command) *cobra.Command {
		c.Args, c.DisableFlagParsing = cobra.ArbitraryArgs, true
		c.Run = func(*cobra.Command, []string) { run() }
		return c
	}
	cluster := define(&cobra.Command{
		Use:               "cluster SUBCOMMAND [option ...] [argument ...]",
		Short:             "create, inspect and change a cluster",
		Long:              overallDescription,
		ValidArgsFunction: completeAfterOptions,
	})
	for _, name := range everySubcommand {
		findOption(name).describe(cluster.PersistentFlags())
	}
	for _, v := range subcommands {
		sub := define(&cobra.Command{Use: v.use(), Short: v.summary, Long: v.description, Example: v.example})
		for _, name := range v.options {
			p := v.option(name)
			p.describe(sub.Flags())
		}
		if v.withoutProfile { // A hidden flag of its own takes the place of the inherited one.
			findOption("profile").describe(sub.Flags())
			sub.Flags().Lookup("profile").Hidden = true
		}
		cluster.AddCommand(sub)
	}
	return cluster
}

func (v *subcommand) use() string { return v.name + " [option ...] " + v.args }

// describe adds the option to a flag set that is used for help and completion only.
func (p *option) describe(flags *pflag.FlagSet) {
	short := ""
	for _, name := range p.names {
		if len(name) == 1 {
			short = name
		}
	}
	if p.arg == "" {
		flags.BoolP(p.names[0], short, false, p.help)
		return
	}
	flags.StringP(p.names[0], short, "", p.help)
	f := flags.Lookup(p.names[0])
	f.Value = namedValue{f.Value, p.arg}
}

// namedValue makes help show the name of an option's argument instead of its Go type.
type namedValue struct {
	pflag.Value
	name string
}

func (v namedValue) Type() string { return v.name }
