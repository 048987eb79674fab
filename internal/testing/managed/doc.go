// Package managed imitates managed Redis services for tests. The services themselves were not tried.
//
// services.go lists the commands that each withholds, from its documentation, so that tests can imitate it with an ACL
// user on a real Redis 7.2. An ACL refuses with NOPERM, while most services answer "ERR unknown command". An ACL also
// cannot refuse one option of a command, or hide shards behind a proxy. The tools must not depend on these details.
//
// A [Front] imitates the endpoint of a node: it ends TLS, announces other addresses, and hides parts of INFO. [DNS]
// imitates names that lead to another node on each lookup, or that move after a failover.
package managed
