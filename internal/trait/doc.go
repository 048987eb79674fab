// Package trait defines the properties that a row of the command table declares for tenants, the proxy and pinned
// databases. Unlike flags, clients do not see them. A command that uses only the keys it names needs none.
package trait
