// Package command contains the command table and the handlers. It defines each command's name,
// arguments and keys, and what the command does to the keyspace. A command that needs connections
// or another service is declared here, but gets its handler in server/commands.go.
//
// # Terms
//
//   - Spec: the declaration of a command or subcommand, with its name, arity, flags, ACL
//     categories, key specifications, tips and handler.
//   - Family: a group of related commands. Its file, such as string.go, starts with their specs.
//   - Table: all specs of a node. It is immutable once the node serves. Lookups ignore case and do
//     not allocate.
//   - Ctx: a handler's context, with the arguments, the resolved keys, the reply writer, the client
//     and one reading of the clock. Each worker owns one and reuses it.
//   - Key: a key argument with its slot, hash and partition. To bind a command is to resolve its
//     keys.
//   - Env: the state and services that all commands of a node share.
//   - Inner subcommand: a subcommand that only selects the handler and the lock. Clients see a
//     single command, such as DEBUG.
//   - Unit: the effects that replicas must apply atomically, such as those of a transaction.
//   - Attention: flags that say which kinds of events have listeners.
//   - Pinned database: one whose keys all belong to one slot.
//
// # Rules for handlers
//
// Before a handler runs, package server has checked the arity, permissions and routing, and has
// taken the locks that Spec.Lock requests. The handler therefore accesses partitions directly.
//
//   - Arguments alias the connection's read buffer. Copy any that must outlive the handler.
//   - Entry values alias the arena. They are invalid after the next write to the same partition.
//   - Validate everything before the first change, so that a rejected command changes nothing.
//   - After changing a key, call [Ctx.Changed] once. Call [Ctx.Notify] where Redis publishes a
//     keyspace event.
//   - A command that calls Ctx.Changed or [Ctx.Dirty] is replicated verbatim. If its result depends
//     on the clock, randomness, blocked clients or limits, supply a deterministic effect with
//     [Ctx.Rewrite] or [Ctx.Propagate].
//   - A replica does not expire keys by itself. For commands from its primary (ClientPrimary), an
//     expired key exists until the primary deletes it (Ctx.expired).
//   - To wait for keys, call [Ctx.Block] and return without a reply. The handler runs again when
//     one of the keys changes.
//   - Do not sleep, wait on a channel or do I/O unless Spec.Blocks is set. DEBUG SLEEP is the
//     deliberate exception. A command that may be slow needs a Spec.Cost, which moves it off the
//     event loop.
//   - A LockScan handler locks one slot at a time with Ctx.Locker. Resolve each partition after
//     locking its slot, because the database may be replaced during the wait.
//   - With Spec.Tries, a LockScan or Blocks handler first runs on the event loop, where it must not
//     wait. It calls [Ctx.GiveUp] instead, before any change.
//
// # Where to start
//
// Start with spec.go, ctx.go, and string.go as an example of a family. docs/internals/extending.md
// shows how to add a command.
//
//   - families.go lists the families. Most files are named after a family or a command, such as
//     hash*.go and cluster*.go. Sets are in setfamily*.go, commands such as DEL and RENAME in
//     generic.go, and the options of SET in string_options.go.
//   - table.go looks commands up, and keys.go finds their keys.
//   - collection.go opens values, events.go reports changes, effects.go builds effects, and
//     block.go blocks clients.
//   - docs_*.go hold the data of COMMAND DOCS, in a notation that docs.go defines.
//   - proxy_rules.go refuses commands on the proxy port.
//   - family.go and registered.go support the data types under internal/datatype, which have their
//     own handlers. linked.go finds the keys that their values name.
//
// The tests replay commands and replies of redis-server from testdata/dialogues; see
// dialogue_test.go. testdata/effects holds what real servers replicate.
package command
