// Package acl implements the access control lists of Redis 7.2: users, their rules, the
// permission check, the ACL file, ACL LOG and the ACL command. It knows the command table and
// the configuration, but no connections. Its only I/O is on the ACL and configuration files.
//
// # Terms
//
//   - Rule: one word of ACL SETUSER, such as "on", "+@read" or "~cache:*".
//   - Selector: a set of commands, key patterns and channel patterns. A user has a root
//     selector and may have more. A command is allowed if one selector allows all of it.
//   - User: an immutable value with flags, password hashes and selectors. Applying rules
//     makes a new one, so a failed change has no effect and checks need no lock.
//   - Account: the stable identity that connections hold. It points to the current User.
//   - Registry: the accounts of one node.
//   - Store: the Registry and the Log, kept in step with requirepass, "user" lines and aclfile.
//
// # Concurrency
//
// Users and Accounts may be read from any goroutine. The mutexes of Registry and Log are
// never held while other code runs. Store.fileMu is taken before Store.setting, and that before
// the locks of the configuration and the Registry.
//
// # Where to start
//
// check.go has the permission check, user.go and selector.go the rules, registry.go the
// changes, and file.go the format of the ACL file. store.go applies the configuration, and
// commands.go has the subcommands. shared.go keeps the users of the whole cluster apart from local ones.
// databases.go has the rules for databases, and tenant.go the accounts of tenants.
package acl
