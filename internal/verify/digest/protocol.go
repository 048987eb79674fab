package digest

// Version must change with any hash, including that of a registered type. Nodes compare only within one version.
const Version = 2

// The options of REPLCONF for `cluster verify`. Other servers and older releases reply with an error. Each takes a
// Request in JSON. All but OptionResult start a job and return at once.
const (
	OptionStart   = "verify-start"   // hash the data of this primary and its replicas
	OptionRetain  = "verify-retain"  // retain the data of this node
	OptionDiscard = "verify-discard" // mark this replica as diverged
	OptionResult  = "verify-result"  // reply with the Result of a job
)

// Request describes a job.
type Request struct {
	ID   uint64   `json:"id"`
	List []uint16 `json:"list,omitempty"` // the buckets whose keys are listed; without any, all keys are added up
}

// MaxListedBuckets limits Request.List.
const MaxListedBuckets = 1000

// State is the progress of a job.
type State string

// The states of a job.
const (
	Unknown State = "unknown" // there is no such job, and one could start
	Running State = "running"
	Busy    State = "busy" // a snapshot has precedence; a later job may succeed
	Failed  State = "failed"
	Done    State = "done"
)

// Result is what a node knows about a job.
type Result struct {
	Version int    `json:"version"`
	State   State  `json:"state"`
	Reason  string `json:"reason,omitempty"` // for Failed

	Offset int64 `json:"offset,omitempty"` // the replication offset of the data
	End    int64 `json:"end,omitempty"`    // of a primary: the offset after the job's last message

	Keys      int64   `json:"keys,omitempty"`
	Sum       uint64  `json:"sum,omitempty"`
	Sums      []byte  `json:"sums,omitempty"`       // 8 bytes for each bucket
	ListBytes int64   `json:"list_bytes,omitempty"` // about the size of a list of these keys
	Listed    []Entry `json:"listed,omitempty"`

	Retained string `json:"retained,omitempty"` // the directory, for OptionRetain
}

// LibraryDB is the DB of an Entry that is a function library.
const LibraryDB = -1

// Entry is a listed key or function library.
type Entry struct {
	ID        uint64 `json:"id"` // a hash of the database and the whole name
	DB        int    `json:"db"`
	Key       []byte `json:"key"`
	Truncated bool   `json:"truncated,omitempty"`
	Summary
}
