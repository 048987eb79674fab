package overview

// Indexes are the search indexes that one user may see.
type Indexes struct {
	Indexes []Index  `json:"indexes"` // by database and name
	Notes   []string `json:"notes"`   // what is missing
}

// Index is a search index, with its totals on all shards. Its texts are escaped for display.
type Index struct {
	Name   string `json:"name"`
	Tenant string `json:"tenant,omitempty"`
	DB     int    `json:"db"`              // as its clients number it
	Error  string `json:"error,omitempty"` // why FT.INFO has failed; the fields below are then empty

	KeyType   string   `json:"key_type"`           // HASH or JSON
	Prefixes  []string `json:"prefixes,omitempty"` // only for a user with @admin
	Fields    int      `json:"fields"`
	Documents int64    `json:"documents"`
	Memory    int64    `json:"memory"`   // bytes, on the primaries
	Failures  int64    `json:"failures"` // attempts to index a document
	Building  bool     `json:"building"`
	Paused    bool     `json:"paused"`   // the build waits for memory
	Progress  float64  `json:"progress"` // 0 to 1, of the slowest shard
}
