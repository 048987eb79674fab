// Package dialect says by whose rules a JSON command runs.
//
// Release 0.3.0, Redis and Valkey replicate JSON commands verbatim, and give some of them different results. A
// replayed command must therefore run by the rules of the server that first ran it. Later releases replicate only
// commands on which 0.3.0 and Redis agree, so a replayed command is Original unless it is marked.
//
// The mark is the letter case of "json" in the command's name. A replica sets it in place, before the command enters
// its own replication stream. That changes no offset, and the mark reaches the AOF, the backlog and chained replicas
// with the command, so it needs no state that a restart or a failover could lose. Other servers ignore it.
package dialect
