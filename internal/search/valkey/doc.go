// Package valkey decodes the index definitions of valkey-search, the search module of Valkey, in releases 1.0 to 1.2.
//
// The module describes an index in three ways, and each becomes the arguments of its own FT.CREATE, which
// schema.ParseValkey reads:
//
//   - The AUX record of an RDB file has a protocol buffer for each index (record.go, schema.go).
//   - In cluster mode, FT.INTERNAL_UPDATE carries that protocol buffer to replicas and the AOF (update.go).
//   - FT.INFO has its own names and nesting (info.go).
//
// The module does not keep the order of the fields, so they are sorted by name. A definition with anything unknown
// is refused, so that no index silently changes its meaning. All input is untrusted.
package valkey
