package overview

// Regions describes the regions of a cluster whose nodes have cluster-region.
type Regions struct {
	State      string   `json:"state"` // off, starting, on, switching or promoting
	Active     string   `json:"active,omitempty"`
	Next       string   `json:"next,omitempty"` // the target of a switch
	Promotions int64    `json:"promotions"`
	WaitsFor   string   `json:"waits_for,omitempty"`
	List       []Region `json:"list"`
	Text       []string `json:"text"` // sentences about each region
}

// Region is one of the regions, as in `cluster region list --json`.
type Region struct {
	Name string `json:"name"`
	// Role is active or standby. During a switch, it is next or leaving. While no region is active, it is none.
	Role      string `json:"role"`
	Detached  bool   `json:"detached"`
	Nodes     int    `json:"nodes"`
	Reachable int    `json:"reachable_nodes"`
	Primaries int    `json:"primaries"`
	// Synchronized counts the shards that have a reachable primary or a synchronized replica in the region.
	Synchronized int `json:"synchronized_shards"`
	// LagSeconds is that of the shard whose best copy is furthest behind. It is nil if a shard's lag is unknown.
	LagSeconds *float64 `json:"lag_seconds"`
}
