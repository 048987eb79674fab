package server

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

// ModuleSpecs is MODULE. Modules cannot be loaded. The list has the Redis modules whose data types are built in.
var ModuleSpecs = []*core.Spec{{
	Name: "module", Arity: -2, Traits: trait.NoTenants, Subs: []*core.Spec{
		{Name: "list", Arity: 2, Flags: core.Admin | core.NoScript, Traits: trait.Neutral | trait.AdminViaProxy,
			Tips: []string{"nondeterministic_output_order"}, Handler: core.ReplyModules},
		{Name: "load", Arity: -3, Flags: moduleChangeFlags, Handler: moduleLoad},
		{Name: "loadex", Arity: -3, Flags: moduleChangeFlags, Handler: moduleLoad},
		{Name: "unload", Arity: 3, Flags: moduleChangeFlags, Handler: moduleUnload},
		{Name: "help", Arity: 2, Flags: core.HelpFlags, Handler: core.HelpHandler("MODULE",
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

const moduleChangeFlags = core.Admin | core.NoScript | core.NoAsyncLoading | core.Protected

func init() { core.Document("server", moduleDocs) }

// moduleDocs documents ModuleSpecs.
var moduleDocs = map[string]core.DocEntry{
	"module":        {Since: "4.0.0", Complexity: "depends on the subcommand", Summary: "Module commands. Modules cannot be loaded."},
	"module|help":   {Since: "5.0.0", Summary: "Describes the subcommands."},
	"module|list":   {Since: "4.0.0", Complexity: "O(N), N the loaded modules", Summary: "Lists the built-in modules."},
	"module|load":   {Since: "4.0.0", Summary: "Fails, because modules are not supported.", Args: "path [arg...]"},
	"module|loadex": {Since: "7.0.0", Summary: "Fails, because modules are not supported.", Args: "path [CONFIG=configs{name value}...+] [ARGS=args...]"},
	"module|unload": {Since: "4.0.0", Summary: "Fails, because built-in modules cannot be unloaded.", Args: "name"},
}

// moduleLoad starts its error as Redis does when a module fails to load.
func moduleLoad(c *core.Ctx) {
	c.W.Error("ERR Error loading the extension: modules are not supported by clusternode")
}

func moduleUnload(c *core.Ctx) {
	if slices.ContainsFunc(core.Modules, func(m core.Module) bool { return m.Name == string(c.Args[2]) }) {
		c.W.Error("ERR Error unloading module: the module exports one or more module-side data types, can't unload")
		return
	}
	c.W.Error("ERR Error unloading module: no such module with that name")
}
