// Package valkeysearch imitates what valkey-search stores, reports and replicates, because no build of that module is
// among the reference servers. The formats follow the module's source, in releases 1.0 to 1.2.
//
// All forms describe one sample index, which has every field type: [Schema] as a protocol buffer, [Info] as a reply of
// FT.INFO, and [Create] as the module's FT.CREATE. [Equivalent] creates the same index here.
package valkeysearch
