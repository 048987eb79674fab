package server

import (
	"strconv"
	"strings"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/resp"
)

// ConfigSpecs are CONFIG and its subcommands. SET and REWRITE may listen on
// ports or sync files, so they never run on an event loop.
var ConfigSpecs = []*core.Spec{
	{Name: "config", Arity: -2, Subs: []*core.Spec{
		{Name: "get", Arity: -3, Flags: core.ConfigFlags, Traits: trait.Scoped | trait.AdminViaProxy,
			Handler: configGet},
		{Name: "set", Arity: -4, Flags: core.ConfigFlags, Traits: trait.Scoped | trait.SkipsGate,
			Tips: core.TipsAllNodes, Blocks: true, Handler: configSet},
		{Name: "rewrite", Arity: 2, Flags: core.ConfigFlags, Traits: trait.NoTenants, Tips: core.TipsAllNodes,
			Blocks: true, Handler: configRewrite},
		{Name: "resetstat", Arity: 2, Flags: core.ConfigFlags, Traits: trait.Scoped | trait.ShardStats,
			Tips: core.TipsAllNodes, Lock: core.LockGate, Handler: configResetStat},
		{Name: "help", Arity: 2, Flags: core.HelpFlags, Handler: configHelp},
	}},
}

func configGet(c *core.Ctx) {
	patterns := make([]string, 0, len(c.Args)-2)
	for _, a := range c.Args[2:] {
		patterns = append(patterns, string(a))
	}
	pairs := c.Env.Config.Get(patterns...)
	c.W.Map(len(pairs))
	for _, p := range pairs {
		if c.C.Has(core.ClientProxied) {
			p.Value = standaloneValue(c.Env, p)
		}
		c.W.BulkString(p.Name)
		c.W.BulkString(p.Value)
	}
}

// standaloneValue is the value of a directive that a proxy client sees.
func standaloneValue(e *core.Env, p config.Pair) string {
	switch strings.ToLower(p.Name) {
	case "databases":
		return strconv.Itoa(e.ClusterDatabases)
	case "cluster-enabled":
		return "no"
	case "replicaof", "slaveof":
		return ""
	}
	return p.Value
}

func configSet(c *core.Ctx) {
	if len(c.Args)%2 != 0 {
		c.W.Error(resp.ErrSyntax)
		return
	}
	pairs := make([]config.Pair, 0, len(c.Args)/2-1)
	for i := 2; i < len(c.Args); i += 2 {
		pairs = append(pairs, config.Pair{Name: string(c.Args[i]), Value: string(c.Args[i+1])})
	}
	switch err := c.Env.Config.Set(c, pairs); err {
	case nil:
		c.W.OK()
	case config.ErrLoading:
		c.W.Error(err.Error())
	default:
		c.W.Error("ERR " + err.Error())
	}
}

// RewriteLogger is implemented by a node that logs the result of CONFIG REWRITE.
type RewriteLogger interface{ LogConfigRewrite(err error) }

func configRewrite(c *core.Ctx) {
	err := c.Env.Config.Rewrite()
	if l, ok := c.Env.Node.(RewriteLogger); ok && err != config.ErrNoFile {
		l.LogConfigRewrite(err)
	}
	switch err {
	case nil:
		c.W.OK()
	case config.ErrNoFile:
		c.W.Error("ERR " + err.Error())
	default:
		c.W.Error("ERR Rewriting config file: " + err.Error())
	}
}

func configResetStat(c *core.Ctx) {
	c.Env.Config.ResetStat()
	c.W.OK()
}

func configHelp(c *core.Ctx) {
	c.W.Help("CONFIG", []string{
		"GET <pattern>",
		"    Return parameters matching the glob-like <pattern> and their values.",
		"SET <directive> <value>",
		"    Set the configuration <directive> to <value>.",
		"RESETSTAT",
		"    Reset statistics reported by the INFO command.",
		"REWRITE",
		"    Rewrite the configuration file.",
	})
}
