package command

import "clusternode/internal/trait"

// aclSpecs are ACL and its subcommands. The users belong to the server, and so do the handlers.
// Changes visit all connections or use files, so they never run on an event loop.
var aclSpecs = []*Spec{
	{Name: "acl", Arity: -2, Traits: trait.NoTenants, Subs: []*Spec{
		{Name: "cat", Arity: -2, Flags: aclFlags},
		{Name: "deluser", Arity: -3, Flags: Admin | aclFlags, Traits: trait.AdminViaProxy, Tips: onAllNodes, Blocks: true},
		{Name: "dryrun", Arity: -4, Flags: Admin | aclFlags, Traits: trait.AdminViaProxy},
		{Name: "genpass", Arity: -2, Flags: aclFlags},
		{Name: "getuser", Arity: 3, Flags: Admin | aclFlags, Traits: trait.AdminViaProxy},
		{Name: "list", Arity: 2, Flags: Admin | aclFlags, Traits: trait.AdminViaProxy},
		{Name: "load", Arity: 2, Flags: Admin | aclFlags, Blocks: true},
		{Name: "log", Arity: -2, Flags: Admin | aclFlags, Traits: trait.AdminViaProxy},
		{Name: "save", Arity: 2, Flags: Admin | aclFlags, Tips: onAllNodes, Blocks: true},
		{Name: "setuser", Arity: -3, Flags: Admin | aclFlags, Traits: trait.AdminViaProxy, Tips: onAllNodes, Blocks: true},
		{Name: "users", Arity: 2, Flags: Admin | aclFlags, Traits: trait.AdminViaProxy},
		{Name: "whoami", Arity: 2, Flags: aclFlags, Traits: trait.Neutral},
		{Name: "help", Arity: 2, Flags: helpFlags, Handler: helper("ACL", aclHelp...)},
	}},
}

const aclFlags = NoScript | Loading | Stale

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

// AccessedKeys appends the keys that Ctx.Bind gives the handler, with the flags that apply to
// these arguments. Shard channels are left out. A malformed command has no keys.
func (s *Spec) AccessedKeys(args [][]byte, out []KeyPos) []KeyPos {
	if s.step == 0 {
		if keys, ok := s.KeyPositions(args, out); ok {
			return keys
		}
		return out
	}
	flags, last := s.Keys[0].Flags, s.last
	if flags&KeyNotKey != 0 {
		return out
	}
	if s.access != nil && s.ArityOK(len(args)) {
		flags = s.access(args)
	}
	if last < 0 {
		last += len(args)
	}
	for i := s.first; i <= last && i < len(args); i += s.step {
		out = append(out, KeyPos{i, flags})
	}
	return out
}
