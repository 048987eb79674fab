// Package vectors stores the vectors of one VECTOR field, and finds the nearest ones by a scan (FLAT)
// or in a graph (HNSW). It knows no documents: the index maps them to Refs.
//
// A Store has one writer. Queries read a View and take no lock. Each vector records the versions in
// which it was added and removed, so a View is only a version number. All views share one graph,
// whose links are atomic words. A query traverses any node, and returns those that its view contains.
//
// Add copies a vector and queues it. Queries scan the queue until Maintain has linked it. A vector
// that equals a node of the graph becomes its twin: it is chained to that node and has no links.
//
// A removed vector passes through three stages:
//
//  1. It stays as it is while a view contains it.
//  2. It is dead, but searches still pass through it. When there are enough dead vectors, a sweep
//     replaces all links to them.
//  3. It is retired. Its memory is reused when the queries that might have reached it have ended.
//
// blob.go and space.go have the element types and distances, table.go and node.go the layout.
// store.go is the writer, and reclaim.go frees memory. graph.go links nodes, and sweep.go unlinks
// them. view.go, query.go and scan.go answer queries. save.go and load.go have the saved graph.
package vectors
