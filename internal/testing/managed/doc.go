// Package managed lists the commands that managed Redis services withhold, so that tests can imitate each service with
// an ACL user on a real Redis 7.2. The lists come from the services' documentation (services.go). The services
// themselves were not tried.
//
// An ACL refuses with NOPERM, while most services answer "ERR unknown command". An ACL also cannot remove fields from
// INFO, refuse one option of a command, or hide shards behind a proxy. The tools must not depend on these details.
package managed
