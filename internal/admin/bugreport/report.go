package bugreport

// format is the version of the file's layout.
const format = 1

// Report is the content of the file.
type Report struct {
	Format    int    `json:"format"`
	CreatedAt string `json:"created_at"`
	// Missing says what could not be read. It has no error texts, because those can quote keys and arguments.
	Missing []Gap `json:"missing"`
	// Problems and Warnings are the kinds of the findings of `cluster check`.
	Problems []string `json:"problems"`
	Warnings []string `json:"warnings"`
	Nodes    []*Node  `json:"nodes"`
	Events   []Event  `json:"events"` // the oldest first
}

// Gap is something that a node did not report.
type Gap struct {
	Address string `json:"address"`
	What    string `json:"what"` // a command, or "everything"
	Reason  string `json:"reason"`
	// Err has the details, for the terminal.
	Err error `json:"-"`
}

// Fields are allowed fields of a reply.
type Fields map[string]string

// Node is the state of one node.
type Node struct {
	Address      string   `json:"address"`
	ID           string   `json:"id,omitempty"`
	Answers      bool     `json:"answers"`
	Zone         int      `json:"zone,omitempty"`          // equal for the nodes of one availability zone
	Region       int      `json:"region,omitempty"`        // likewise
	ActiveRegion int      `json:"active_region,omitempty"` // as this node knows it
	Findings     []string `json:"findings,omitempty"`      // the kinds in INFO health

	Info Fields `json:"info,omitempty"` // INFO and CLUSTER INFO
	// InfoLeftOut is the number of other fields. Their names are left out too, because some contain users' text.
	InfoLeftOut int      `json:"info_fields_left_out,omitempty"`
	Config      Fields   `json:"config,omitempty"`
	Tenants     []Fields `json:"tenants,omitempty"` // identified by their numbers
	Peers       []string `json:"cluster_nodes,omitempty"`
	Links       []Fields `json:"cluster_links,omitempty"`
	Migrations  []Fields `json:"slot_migrations,omitempty"`
	Latency     []Fields `json:"latency,omitempty"`
	SlowLog     []Slow   `json:"slowlog,omitempty"`

	zoneName, regionName, activeRegionName string
	gaps                                   []Gap
}

// Slow is an entry of the slow log, without its arguments and its client.
type Slow struct {
	Time         string `json:"time"`
	Microseconds int64  `json:"duration_us"`
	Command      string `json:"command"`
}

// Event is a cluster event. Only those about the topology have their text and cause.
type Event struct {
	Time  string `json:"time"`
	Kind  string `json:"kind"`
	Node  string `json:"node,omitempty"`
	Text  string `json:"text,omitempty"`
	Cause string `json:"cause,omitempty"`
}
