// Package hnsw has the algorithms of hierarchical navigable small world graphs (Malkov and Yashunin,
// 2016) that vector sets and search indexes share: the choice of a node's level, the search of a
// layer, and the selection of neighbors.
//
// It stores no graph. A Searcher reads one through the Graph interface, which works on whole lists
// of neighbors, so that its calls cost little and an implementation can prefetch vectors. Equal
// distances are ordered by node, so every result is deterministic.
package hnsw
