// Package object implements hashes, lists, sets, sorted sets and streams in arena memory. It does
// not deal with keys or locks: the caller must hold the slot lock.
//
// # Terms
//
//   - Value: the bytes of a keyspace entry. A small collection is packed: it is a listpack or an
//     intset in exactly Redis' format. Above Redis' thresholds it is big, and its value is a short
//     struct with the roots of trees.
//   - Host: the interface through which a value changes the length and encoding of its entry.
//   - Space: the arena, hash seed and snapshot state of one keyspace shard.
//   - Tree: a B+tree whose branches count the cells below them, so access by rank or index costs
//     the same as a search. All types use the same implementation.
//   - Cell: an element in a leaf. It is an opaque byte string, ordered by a fixed-size key. A
//     tree's shape describes its keys and cells.
//   - Name: the part of a cell that orders cells with equal keys.
//   - Blob: a separate block for a cell above 512 bytes.
//   - Compressed leaf: a leaf that holds an inner node of a list with list-compress-depth. It is replaced,
//     never modified. Other leaves are plain.
//   - Epoch: a node's generation number, which shows whether the node is older than the open
//     snapshot.
//   - Remains: the blocks of a deleted value, which are freed incrementally.
//   - Evacuation: defragmentation, which moves blocks out of sparsely used arena pages.
//
// # Layout
//
//	entry          branch, at most 4 KiB           leaf, at most 2 KiB
//	+-------+     +--------------------------+    +---------------------------------+
//	| root  |---> | head 8                   |    | head 16                         |
//	|  24   |     | key 16, ref 4, count 4   |--> | keys | offsets | gap | cells    |
//	| ...   |     | key 16, ref 4, count 4   |    +-------------------------|-------+
//	+-------+     | ...                      |                              +--> blob
//	              +--------------------------+
//
//	type        tree                key                        cell
//	list        by position         -                          element
//	            quicklist nodes     -                          elements, bytes
//	set         by member           hash, 4                    member
//	hash        by field            hash, 4                    field, value, expiry
//	            by expiry           expiry and hash, 16        -
//	sorted set  by score            score, 8; then member      member
//	            by member           hash, 4                    score, member or its prefix
//	stream      by ID               ID, 16                     listpack of entries
//	            PELs, groups ...    ID or name                 see stream.go
//
// A node's size is within a sixteenth of its contents, so memory use does not depend on the order
// of insertion. Cells are stored in key order, and the gap leaves room at the end that is growing.
//
// # Invariants
//
// An entry owns its roots, a tree its nodes, and a leaf its blobs. A node is modified in place
// unless a snapshot needs it. In that case the path to it is copied, and the Space keeps the old
// nodes until the snapshot ends.
//
// The cells and packed elements that a read returns alias the arena. They are invalid after the
// next change.
//
// A tree operation that runs out of memory changes nothing, because new nodes are built from the
// leaf upwards and linked in last.
//
// # Where to start
//
// Start with host.go, then tree.go for roots, positions and searches.
//
//   - leaf.go and branch.go define the node formats. tree_edit.go, tree_split.go and tree_link.go
//     modify trees. loader.go, loader_batch.go and tree_load.go build them in bulk.
//   - hash.go, list.go, set.go and zset.go define and read those types, and the matching *_edit.go
//     files modify them and change their encoding. Lists are converted in list_convert.go, and
//     list_nodes.go tracks the quicklist nodes that Redis would have. hash_field.go reads and changes
//     a field with one search, and draft.go joins many changes of a packed value.
//   - list_compress.go decides which nodes of a list are compressed, list_compress_leaves.go exchanges
//     their leaves, and leaf_compressed.go defines the format.
//   - stream.go defines streams. stream_*.go cover consumer groups, pending entries, trimming and
//     so on.
//   - value.go frees and copies whole values, and evacuate.go defragments them. warm.go prefetches
//     elements.
//   - registered.go and registered_tree.go let other packages define types on the same trees, and
//     table.go on arrays of fixed-size records.
package object
