package format

import "slices"

// StoreIDPrefix begins the name of an empty object at the root of a store. An ID follows. A node creates one if it finds
// none, so nodes with separate directories behind one URL have different IDs.
const StoreIDPrefix = "store-"

// OtherStore reports whether two nodes have found the IDs of different stores. Nodes that start together may each create
// an ID, but at least one of them then finds both. An empty list is unknown.
func OtherStore(a, b []string) bool {
	return len(a) > 0 && len(b) > 0 && !slices.ContainsFunc(a, func(id string) bool { return slices.Contains(b, id) })
}
