package schema

// readVamanaAttribute reads an attribute that only SVS-VAMANA has, and reports whether name is one. Such a field
// becomes an HNSW field whose lowest layer has the same degree, and which considers as many candidates.
func (v *VectorOptions) readVamanaAttribute(a *arguments, name string) bool {
	switch name {
	case "GRAPH_MAX_DEGREE":
		v.M = max(2, (a.vectorSize(name, 1, 2*MaxM)+1)/2)
	case "CONSTRUCTION_WINDOW_SIZE":
		v.EFConstruction = a.integer(name, 1, MaxEF)
	case "SEARCH_WINDOW_SIZE":
		v.EFRuntime = a.integer(name, 1, MaxEF)
	case "COMPRESSION", "TRAINING_THRESHOLD", "REDUCE":
		a.fail("%s is not supported: vectors are not compressed. Leave it out, and choose a smaller TYPE to save memory", name)
	default:
		return false
	}
	return true
}
