// Package server runs a node. It owns the sockets, the event loops, the checks before each
// command, transactions, startup and shutdown. New is the only place that connects the other packages.
//
// Handlers that need only keys are in internal/command. Background work is in packages that do not
// know Server, such as internal/snapshot, internal/appendonly, replication/primary,
// replication/replica and migration/transfer. The files wire_*.go implement their host interfaces.
// In sentinel mode, the server has no data and few commands, and hosts internal/sentinel.
//
// Start reading at process.go, then dispatch.go and scope.go. loop_linux.go does the I/O.
//
// # The path of a command
//
// worker.process parses a client's input, and passes each command through these stages:
//
//	throttle       parks a client that must slow down
//	resolve        finds the command in the table, and checks its arity
//	worker.admit   checks the login, the scope and the permissions
//	worker.lock    locks the slots of its keys, after worker.place has evicted keys if necessary
//	worker.route   checks the slot table, the node's denials and pauses
//	worker.run     calls the handler, and collects its effects for the replication stream
//	worker.record  counts the call
//
// Batches, transactions, scripts and unblocked clients use the same admit, run and record. The top of
// dispatch.go says how they lock and route. An event loop sends the replies at the end of its round,
// once they have passed the reply barrier.
//
// # Where to add a rule
//
//   - A check before commands, or a limit on one command such as its number of arguments: worker.admit
//     in dispatch.go. Bind its directive in limits.go.
//   - A limit that a tenant's connections share, such as a rate: Charge and Delay in
//     internal/tenant/connection.go. scope.quota has that type, and throttle.go asks it.
//   - A reason to hold a client: a parkReason in park.go, which says how to park and wake it.
//   - A state in which the whole node refuses commands: a denial in denials.go.
//   - A kind of client: a clientKind value, and a case in conn.setScope, both in scope.go.
//     A client that only has fewer commands or keys needs no kind, but an ACL user.
//   - A property of some commands: a trait (internal/trait) on their rows of the command table.
//
// # Terms
//
//   - A loop is a locked thread with an epoll set, on Linux only. The proxy's loops lock no thread.
//     On other systems, each connection
//     has its own goroutines (type stream). A connection never moves to another loop, but it moves
//     to goroutines when it becomes a replica's or sends a very large RESTORE payload.
//   - A conn is a client connection. It does no I/O itself. If the client closes its side, the
//     conn remains until its commands are executed and answered.
//   - A scope is what a conn may use: its commands, databases, channels, memory account, limits and
//     statistics. A login sets it. Only scope*.go and prox*.go use ClientTenant and ClientProxied.
//   - A space is the number under which a scope's databases and channels are kept: a tenant's, or 0.
//   - An applier runs the commands of the primary or the AOF. It has a conn with a scope of its own.
//   - A worker holds what running a command needs: a keyspace executor, a reply buffer, scratch
//     memory and statistics. Each loop owns one, and other goroutines borrow one from the pool.
//   - To offload a command is to run it on a pooled worker, because it is slow or may wait.
//   - A connection is parked, or set aside, while its next command cannot run. park.go lists the
//     reasons. Its input is parsed again when it resumes.
//   - The gate is the global lock of package keyspace. Taking it "stops the world".
//   - A denial is a state in which the whole node refuses some commands, such as loading.
//   - A script unit is an EVAL, an FCALL, or an EXEC that contains one.
//
// # Where to make a change
//
// Startup and configuration:
//
//	server.go        the fields of Server, the order of startup and teardown, periodic tasks
//	commands.go      the table of handlers that need a connection or a service
//	limits.go        directives that are read for every command or connection
//	load_start.go    loading at startup; also aof_load.go, datafiles.go and recovery.go
//	save.go          SAVE and BGSAVE
//	shutdown.go      SHUTDOWN and the final save; drain.go closes connections without losing replies
//
// Connections:
//
//	accept_linux.go  accepting; also tls_accept.go
//	loop_linux.go    the event loop; detach_linux.go moves a connection to conn_goroutines.go
//	sock_linux.go    its reads and writes of one socket
//	loop_phases_linux.go  its reads and writes of many sockets at once
//	conn.go          the state of a connection, the query buffer limit, the idle timeout
//	park.go          parking and resuming; throttle.go and backpressure.go slow clients down
//	clients.go       registering and releasing connections
//	input.go         query buffers; receive.go streams large RESTORE payloads
//	output.go        sending replies, and output buffer limits; also overflow.go
//	outbox.go        pushes to other clients; mailbox.go lists the messages between goroutines
//	clientcmd.go     RESET and CLIENT; also clientview.go (CLIENT LIST) and pause.go
//	client_memory.go their memory; client_eviction.go closes them for it, and tenant_memory.go has the rest of a tenant's
//	proxied.go       the control command of internal/access/proxy
//	proxy_*.go       connections without a socket, links from other proxies, and the proxy's loops
//
// Execution:
//
//	process.go       the loop over a client's input
//	dispatch.go      the stages; locking.go chooses the locks, and decides to offload
//	scope*.go        the scope, and the kinds of clients: direct, applier, proxy and tenant
//	batch.go         pipelined commands that are locked and prefetched together
//	worker.go        the fields of worker; pool.go runs offloaded commands
//	auth.go          logins; acl_check.go checks permissions
//	denials.go       errors such as LOADING, READONLY and MISCONF
//	evict*.go        maxmemory
//	compression.go   value-compression
//	multi.go         MULTI, EXEC and WATCH
//	linked_keys.go   locks and routing for keys that a value names, such as compaction destinations
//	blocked.go       blocking commands; in blocked_serve.go, the writer of a key serves its blocked clients
//	script_*.go      running Lua scripts, their locks, and BUSY
//	subscriber.go    SUBSCRIBE and the order of its replies; shard_channels.go routes shard channels
//	wire_hub.go      pub/sub, which is in internal/push/hub
//	keyevents.go     passes changes of keys on to notifications, tracking and replication
//	wire_invalidation.go  client-side caching, which is in internal/push/invalidation
//
// Replication and cluster:
//
//	propagate.go     appending writes to the replication stream
//	barrier.go       holding replies for the AOF and replicas; also held.go, commit*.go and loop_acks_linux.go
//	repl_*.go        PSYNC, REPLCONF and WAIT; one goroutine reads from a replica, another feeds it
//	role_change.go   role changes
//	apply*.go        the applier
//	route.go         MOVED, ASK, CROSSSLOT and CLUSTERDOWN
//	departure.go     redirections by a node that is stopping or has been removed
//	bus.go           the cluster bus; cluster_*.go apply its leases, slot tables and roles
//	lost_slots.go    retains and deletes the keys of lost slots
//	wire_fanout.go   requests of a node that queries all shards; wire_search.go creates the search service
//	slotmove_*.go    atomic slot migration: the source's connection, and commands that wait for the switch
//
// Monitoring:
//
//	wire_info.go     hands the node's services to internal/observe/info, which has the INFO fields and metrics
//	meter.go         the counters of a worker; totals.go resets them
//	collector.go     sums them for INFO, by asking the loops or from the copies in published.go
//	observation.go   the slow log and HOTKEYS; monitor.go has MONITOR
//	wire_audit.go    the record of who flushed data or changed the configuration
//
// # Ownership
//
// A conn belongs to its owner (connOwner): its loop or its goroutines. Others reach it by posting
// a message to that owner. During parkOffload, it belongs to the pooled worker that runs its command,
// and the loop only appends input. A worker belongs to the goroutine that has entered its executor,
// which also copies its counters for INFO.
//
// The node's primary, its replication ID and the dataset as a whole change only under the gate.
//
// # Lock order
//
//  1. The mutex of a connection with goroutines. Its holder may wait for the gate or a slot, so a
//     goroutine that has entered the keyspace must not wait for it.
//  2. The gate.
//  3. Slot locks, in ascending order.
//  4. The locks of the replication stream, the AOF and the replicas' senders; see ARCHITECTURE.md.
//  5. Short mutexes: mailbox, pause, janitor and registries. They do not nest, except that a replica
//     may look up its position in the stream under the mutex of a running snapshot. The packages under
//     internal/push document the order of their own mutexes, which come before the mailbox.
package server
