package command

import (
	"slices"

	"clusternode/internal/trait"
	"clusternode/metrics"
)

// ModuleSpecs is MODULE. Modules cannot be loaded. The list has the Redis modules whose data types are built in.
var ModuleSpecs = []*Spec{{
	Name: "module", Arity: -2, Traits: trait.NoTenants, Subs: []*Spec{
		{Name: "list", Arity: 2, Flags: Admin | NoScript, Traits: trait.Neutral | trait.AdminViaProxy, Tips: []string{"nondeterministic_output_order"}, Handler: moduleList},
		{Name: "load", Arity: -3, Flags: moduleChangeFlags, Handler: moduleLoad},
		{Name: "loadex", Arity: -3, Flags: moduleChangeFlags, Handler: moduleLoad},
		{Name: "unload", Arity: 3, Flags: moduleChangeFlags, Handler: moduleUnload},
		{Name: "help", Arity: 2, Flags: helpFlags, Handler: helper("MODULE",
			"LIST",
			"    Return the built-in modules.",
			"LOAD <path> [<arg> ...]",
			"    Return an error: modules are not supported.",
			"LOADEX <path> [CONFIG <name> <value> ...] [ARGS <arg> ...]",
			"    Return an error: modules are not supported.",
			"UNLOAD <name>",
			"    Return an error: built-in modules cannot be unloaded.",
		)},
	},
}}

const moduleChangeFlags = Admin | NoScript | NoAsyncLoading | Protected

// moduleDocs documents ModuleSpecs.
var moduleDocs = map[string]doc{
	"module":        {since: "4.0.0", complexity: "depends on the subcommand", summary: "Module commands. Modules cannot be loaded."},
	"module|help":   {since: "5.0.0", summary: "Describes the subcommands."},
	"module|list":   {since: "4.0.0", complexity: "O(N), N the loaded modules", summary: "Lists the built-in modules."},
	"module|load":   {since: "4.0.0", summary: "Fails, because modules are not supported.", args: "path [arg...]"},
	"module|loadex": {since: "7.0.0", summary: "Fails, because modules are not supported.", args: "path [CONFIG=configs{name value}...+] [ARGS=args...]"},
	"module|unload": {since: "4.0.0", summary: "Fails, because built-in modules cannot be unloaded.", args: "name"},
}

// module is a Redis module whose commands a registered family has.
type module struct {
	name    string
	version int
	row     metrics.Row // of INFO modules
}

var modules []module

func moduleList(c *Ctx) {
	if c.Env.Sentinel {
		c.W.Array(0)
		return
	}
	c.W.Array(len(modules))
	for _, m := range modules {
		c.W.Map(4)
		c.W.BulkString("name")
		c.W.BulkString(m.name)
		c.W.BulkString("ver")
		c.W.Int(int64(m.version))
		c.W.BulkString("path")
		c.W.BulkString("")
		c.W.BulkString("args")
		c.W.Array(0)
	}
}

// ModuleRows yields the lines of INFO modules.
func ModuleRows[S any](_ S, yield func(*metrics.Row)) {
	for i := range modules {
		yield(&modules[i].row)
	}
}

func newModule(name string, version int) module {
	none := metrics.Text("[]")
	return module{name, version, metrics.Row{Name: "module", Fields: []metrics.Field{
		{Name: "name", Value: metrics.Text(name)}, {Name: "ver", Value: metrics.Int(int64(version))},
		{Name: "api", Value: metrics.Int(1)}, {Name: "filters", Value: metrics.Int(0)},
		{Name: "usedby", Value: none}, {Name: "using", Value: none}, {Name: "options", Value: none},
	}}}
}

// moduleLoad starts its error as Redis does when a module fails to load.
func moduleLoad(c *Ctx) {
	c.W.Error("ERR Error loading the extension: modules are not supported by clusternode")
}

func moduleUnload(c *Ctx) {
	if slices.ContainsFunc(modules, func(m module) bool { return m.name == string(c.Args[2]) }) {
		c.W.Error("ERR Error unloading module: the module exports one or more module-side data types, can't unload")
		return
	}
	c.W.Error("ERR Error unloading module: no such module with that name")
}
