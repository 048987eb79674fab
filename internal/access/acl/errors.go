package acl

// Error is a reason in Redis' words, without an error code.
type Error string

func (e Error) Error() string { return string(e) }

const (
	errSyntax       Error = "Syntax error"
	errUnknownName  Error = "Unknown command or category name in ACL"
	errNestedArg    Error = "Allowing first-arg of a subcommand is not supported"
	errAfterAllKeys Error = "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. " +
		"Try 'resetkeys' to start with an empty list of patterns"
	errAfterAllChannels Error = "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. " +
		"Try 'resetchannels' to start with an empty list of channels"
	errNoSuchPassword Error = "The password you are trying to remove from the user does not exist"
	errBadHash        Error = "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters"
	errBadName        Error = "Usernames can't contain spaces or null characters"
	errDatabaseRange  Error = "The provided database ID is out of range"
	errDeleteDefault  Error = "The 'default' user cannot be removed"
	errNowShared      Error = "The user has just become shared. Repeat the command"
	errDuplicate      Error = "Duplicate user found. A user can only be defined once in config files"
)

// RuleError is a rule that cannot be applied. Its text repeats the rule, which may hold a
// password, so only Reason may be logged.
type RuleError struct {
	Rule   string
	Reason Error
}

func (e *RuleError) Error() string {
	return "Error in ACL SETUSER modifier '" + e.Rule + "': " + string(e.Reason)
}

// unmatchedError is the first word of a selector that is never closed.
type unmatchedError string

func (e unmatchedError) Error() string {
	return "Unmatched parenthesis in acl selector starting at '" + string(e) + "'."
}
