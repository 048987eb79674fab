// Package core has what all command families share: the command table, a handler's context, and the functions that
// read keys, parse arguments, write replies and build effects. Each family is a package beside this one, and imports
// no other family. The exceptions are bitmap and geo, which work on strings and sorted sets.
//
// A command that needs connections or another service has its row in a family, but gets its handler in
// server/commands.go.
//
// # Terms
//
//   - Spec: the declaration of a command or subcommand, with its name, arity, flags, ACL
//     categories, key specifications, tips and handler.
//   - Family: a group of related commands. Its package has their specs, handlers, documentation and tests.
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
//   - A value may be compressed. Ctx.Read, Write and OpenAs return it plain; see compressed.go for
//     commands and cost estimates that do not need it.
//   - Validate everything before the first change, so that a rejected command changes nothing.
//   - After changing a key, call [Ctx.Changed] once. Call [Ctx.Notify] where Redis publishes a
//     keyspace event.
//   - A command that calls Ctx.Changed or [Ctx.Dirty] is replicated verbatim. If its result depends
//     on the clock, randomness, blocked clients or limits, supply a deterministic effect with
//     [Ctx.Rewrite] or [Ctx.Propagate].
//   - A replica does not expire keys by itself. For commands from its primary (ClientPrimary), an
//     expired key exists until the primary deletes it ([IsExpired]).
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
// Start with spec.go and ctx.go, and with package strings as an example of a family.
// docs/internals/extending.md shows how to add a command.
//
//   - table.go looks commands up, keys.go finds their keys, and command_*.go describe them for COMMAND.
//     docs.go defines the notation of COMMAND DOCS.
//   - args.go, expiry.go, set_options.go and scan*.go parse arguments. reply.go helps with replies.
//   - collection.go and values.go open values, events.go reports changes, effects.go builds effects, and block.go
//     blocks clients. cost.go has the estimates for Spec.Cost.
//   - payload.go writes DUMP payloads for MIGRATE, and restore_payload.go receives a large one.
//   - pinned.go, tenant*.go and proxy_*.go have the rules for pinned databases, tenants and proxy clients.
//   - family.go and registered.go support the data types under internal/datatype. linked.go finds the keys that
//     their values name.
package core
