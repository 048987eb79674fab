package command

const perUser = "O(N), N the users"

// aclDocs documents aclSpecs.
var aclDocs = map[string]doc{
	"acl":         {since: "6.0.0", complexity: "Depends on the subcommand.", summary: "Manages users and their permissions."},
	"acl|cat":     {since: "6.0.0", summary: "Lists the command categories, or the commands of one.", args: "[category]"},
	"acl|deluser": {since: "6.0.0", complexity: "O(N), N the connections", summary: "Deletes users and closes their connections.", args: "username..."},
	"acl|dryrun":  {since: "7.0.0", summary: "Tells whether a user may run a command, without running it.", args: "username command [arg...]"},
	"acl|genpass": {since: "6.0.0", summary: "Returns a random password.", args: "[bits:int]"},
	"acl|getuser": {since: "6.0.0", complexity: "O(N), N the rules of the user", summary: "Returns the flags, password hashes and permissions of a user.",
		history: []string{"6.2.0 channel patterns", "7.0.0 selectors; patterns are shown as rules"}, args: "username"},
	"acl|help": {since: "6.0.0", summary: "Lists the subcommands."},
	"acl|list": {since: "6.0.0", complexity: perUser, summary: "Returns all users in the format of the ACL file."},
	"acl|load": {since: "6.0.0", complexity: perUser, summary: "Replaces all users with those of the ACL file."},
	"acl|log": {since: "6.0.0", complexity: "O(N), N the entries returned", summary: "Returns or clears the recent denials and failed logins.",
		history: []string{"7.2.0 entry IDs and timestamps"}, args: "[operation(count:int|RESET)]"},
	"acl|save": {since: "6.0.0", complexity: perUser, summary: "Writes all users to the ACL file."},
	"acl|setuser": {since: "6.0.0", complexity: "O(N), N the rules", summary: "Creates a user or applies rules to it.",
		history: []string{"6.2.0 channel patterns", "7.0.0 selectors, and read and write key patterns"}, args: "username [rule...]"},
	"acl|users":  {since: "6.0.0", complexity: perUser, summary: "Returns the names of all users."},
	"acl|whoami": {since: "6.0.0", summary: "Returns the user of the connection."},
}
