package savings

// Report is what assess and memory say about value-compression. Sizes are in bytes, for one copy of the data.
type Report struct {
	// Saved is what the nodes save now, after the cost of their dictionaries.
	Saved          int64 `json:"saved_bytes"`
	CompressedKeys int64 `json:"compressed_keys"`
	// Estimated is what the nodes without compression would save with it. It is nil if they were not sampled.
	Estimated *int64 `json:"estimated_saving_bytes,omitempty"`
	// Pays means that Estimated is large enough to recommend the directive.
	Pays bool `json:"recommended"`
	// Omitted says why a saving is missing, as the end of a sentence.
	Omitted string `json:"omitted_because,omitempty"`
}

// SetEstimate records the estimated saving for data of so many bytes.
func (r *Report) SetEstimate(saving, memory int64) {
	r.Estimated, r.Pays = &saving, Pays(saving, memory)
}
