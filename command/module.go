package command

// ModuleSpecs is MODULE. Modules are not supported, so the list of loaded modules is always empty.
var ModuleSpecs = []*Spec{{
	Name: "module", Arity: -2, Subs: []*Spec{
		{Name: "list", Arity: 2, Flags: Admin | NoScript, Tips: []string{"nondeterministic_output_order"}, Handler: moduleList},
		{Name: "load", Arity: -3, Flags: moduleChangeFlags, Handler: moduleLoad},
		{Name: "loadex", Arity: -3, Flags: moduleChangeFlags, Handler: moduleLoad},
		{Name: "unload", Arity: 3, Flags: moduleChangeFlags, Handler: moduleUnload},
		{Name: "help", Arity: 2, Flags: helpFlags, Handler: helper("MODULE",
			"LIST",
			"    Return an empty list: modules are not supported.",
			"LOAD <path> [<arg> ...]",
			"    Return an error: modules are not supported.",
			"LOADEX <path> [CONFIG <name> <value> ...] [ARGS <arg> ...]",
			"    Return an error: modules are not supported.",
			"UNLOAD <name>",
			"    Return an error: no module is ever loaded.",
		)},
	},
}}

const moduleChangeFlags = Admin | NoScript | NoAsyncLoading | Protected

// moduleDocs documents ModuleSpecs.
var moduleDocs = map[string]doc{
	"module":        {since: "4.0.0", complexity: "depends on the subcommand", summary: "Module commands. Modules are not supported."},
	"module|help":   {since: "5.0.0", summary: "Describes the subcommands."},
	"module|list":   {since: "4.0.0", complexity: "O(N), N the loaded modules", summary: "The loaded modules: always an empty list."},
	"module|load":   {since: "4.0.0", summary: "Fails, because modules are not supported.", args: "path [arg...]"},
	"module|loadex": {since: "7.0.0", summary: "Fails, because modules are not supported.", args: "path [CONFIG=configs{name value}...+] [ARGS=args...]"},
	"module|unload": {since: "4.0.0", summary: "Fails, because no module is loaded.", args: "name"},
}

func moduleList(c *Ctx) { c.W.Array(0) }

// moduleLoad starts its error as Redis does when a module fails to load.
func moduleLoad(c *Ctx) {
	c.W.Error("ERR Error loading the extension: modules are not supported by clusternode")
}

func moduleUnload(c *Ctx) {
	c.W.Error("ERR Error unloading module: no such module with that name")
}
