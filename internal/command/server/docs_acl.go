package server

import "clusternode/internal/command/core"

const perUser = "O(N), N the users"

func init() { core.Document("server", aclDocs) }

// aclDocs documents ACLSpecs.
var aclDocs = map[string]core.DocEntry{
	"acl":         {Since: "6.0.0", Complexity: "Depends on the subcommand.", Summary: "Manages users and their permissions."},
	"acl|cat":     {Since: "6.0.0", Summary: "Lists the command categories, or the commands of one.", Args: "[category]"},
	"acl|deluser": {Since: "6.0.0", Complexity: "O(N), N the connections", Summary: "Deletes users and closes their connections.", Args: "username..."},
	"acl|dryrun":  {Since: "7.0.0", Summary: "Tells whether a user may run a command, without running it.", Args: "username command [arg...]"},
	"acl|genpass": {Since: "6.0.0", Summary: "Returns a random password.", Args: "[bits:int]"},
	"acl|getuser": {Since: "6.0.0", Complexity: "O(N), N the rules of the user", Summary: "Returns the flags, password hashes and permissions of a user.",
		History: []string{"6.2.0 channel patterns", "7.0.0 selectors; patterns are shown as rules"}, Args: "username"},
	"acl|help": {Since: "6.0.0", Summary: "Lists the subcommands."},
	"acl|list": {Since: "6.0.0", Complexity: perUser, Summary: "Returns all users in the format of the ACL file."},
	"acl|load": {Since: "6.0.0", Complexity: perUser, Summary: "Replaces all users with those of the ACL file."},
	"acl|log": {Since: "6.0.0", Complexity: "O(N), N the entries returned", Summary: "Returns or clears the recent denials and failed logins.",
		History: []string{"7.2.0 entry IDs and timestamps"}, Args: "[operation(count:int|RESET)]"},
	"acl|save": {Since: "6.0.0", Complexity: perUser, Summary: "Writes all users to the ACL file."},
	"acl|setuser": {Since: "6.0.0", Complexity: "O(N), N the rules", Summary: "Creates a user or applies rules to it.",
		History: []string{"6.2.0 channel patterns", "7.0.0 selectors, and read and write key patterns"}, Args: "username [rule...]"},
	"acl|users":  {Since: "6.0.0", Complexity: perUser, Summary: "Returns the names of all users."},
	"acl|whoami": {Since: "6.0.0", Summary: "Returns the user of the connection."},
}
