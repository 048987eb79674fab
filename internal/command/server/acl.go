package server

import (
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

// ACLSpecs are ACL and its subcommands. The users belong to the server, and so do the handlers.
// Changes visit all connections or use files, so they never run on an event loop.
var ACLSpecs = []*core.Spec{
	{Name: "acl", Arity: -2, Traits: trait.NoTenants, Subs: []*core.Spec{
		{Name: "cat", Arity: -2, Flags: aclFlags},
		{Name: "deluser", Arity: -3, Flags: core.Admin | aclFlags, Traits: trait.AdminViaProxy, Tips: core.TipsAllNodes,
			Blocks: true},
		{Name: "dryrun", Arity: -4, Flags: core.Admin | aclFlags, Traits: trait.AdminViaProxy},
		{Name: "genpass", Arity: -2, Flags: aclFlags},
		{Name: "getuser", Arity: 3, Flags: core.Admin | aclFlags, Traits: trait.AdminViaProxy},
		{Name: "list", Arity: 2, Flags: core.Admin | aclFlags, Traits: trait.AdminViaProxy},
		{Name: "load", Arity: 2, Flags: core.Admin | aclFlags, Blocks: true},
		{Name: "log", Arity: -2, Flags: core.Admin | aclFlags, Traits: trait.AdminViaProxy},
		{Name: "save", Arity: 2, Flags: core.Admin | aclFlags, Tips: core.TipsAllNodes, Blocks: true},
		{Name: "setuser", Arity: -3, Flags: core.Admin | aclFlags, Traits: trait.AdminViaProxy, Tips: core.TipsAllNodes,
			Blocks: true},
		{Name: "users", Arity: 2, Flags: core.Admin | aclFlags, Traits: trait.AdminViaProxy},
		{Name: "whoami", Arity: 2, Flags: aclFlags, Traits: trait.Neutral},
		{Name: "help", Arity: 2, Flags: core.HelpFlags, Handler: core.HelpHandler("ACL", aclHelp...)},
	}},
}

const aclFlags = core.NoScript | core.Loading | core.Stale

var aclHelp = []string{
	"CAT [<category>]",
	"    List all commands that belong to <category>, or all command categories",
	"    when no category is specified.",
	"DELUSER <username> [<username> ...]",
	"    Delete a list of users.",
	"DRYRUN <username> <command> [<arg> ...]",
	"    Returns whether the user can execute the given command without executing the command.",
	"GETUSER <username>",
	"    Get the user's details.",
	"GENPASS [<bits>]",
	"    Generate a secure 256-bit user password. The optional `bits` argument can",
	"    be used to specify a different size.",
	"LIST",
	"    Show users details in config file format.",
	"LOAD",
	"    Reload users from the ACL file.",
	"LOG [<count> | RESET]",
	"    Show the ACL log entries.",
	"SAVE",
	"    Save the current config to the ACL file.",
	"SETUSER <username> <attribute> [<attribute> ...]",
	"    Create or modify a user with the specified attributes.",
	"USERS",
	"    List all the registered usernames.",
	"WHOAMI",
	"    Return the current connection username.",
}
