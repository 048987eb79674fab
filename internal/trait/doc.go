// Package trait defines the properties that a row of the command table declares for tenants, the proxy and pinned
// databases. Unlike flags, clients do not see them. A command that uses only the keys it names needs none.
//
// Code that treats a group of commands differently tests a trait, and keeps no list of names. A new command that the
// proxy splits, sends to several nodes or replays also needs a case there, which combines or remembers its results.
package trait
