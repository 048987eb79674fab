package overview

import "strings"

// EventKind classifies an event.
type EventKind string

const (
	EventFailure          EventKind = "failure"
	EventRecovery         EventKind = "recovery"
	EventElection         EventKind = "election"
	EventReplicaMigration EventKind = "replica-migration"
	EventSlotMigration    EventKind = "slot-migration"
	EventAutopilot        EventKind = "autopilot"

	// Events of these kinds are changes.
	EventFlush    EventKind = "flush"
	EventRestore  EventKind = "restore"
	EventUser     EventKind = "user"
	EventTenant   EventKind = "tenant"
	EventIndex    EventKind = "index"
	EventFunction EventKind = "function"
	EventSetting  EventKind = "setting"
)

// ClusterKinds are the kinds that every user may see, and ChangeKinds those that need @admin.
var (
	ClusterKinds = []EventKind{EventFailure, EventRecovery, EventElection, EventReplicaMigration, EventSlotMigration, EventAutopilot}
	ChangeKinds  = []EventKind{EventFlush, EventRestore, EventUser, EventTenant, EventIndex, EventFunction, EventSetting}
)

// These are the replies of CLUSTER EVENTS SCOPE.
const (
	ScopeAll     = "all"     // the user also gets the changes
	ScopeCluster = "cluster" // the user lacks @admin
)

// Event is something that has happened to the cluster.
type Event struct {
	Time  int64     `json:"time"`
	Kind  EventKind `json:"kind"`
	Node  string    `json:"node"`  // the ID of the node that it is about
	Text  string    `json:"text"`  // what happened, as a sentence
	Cause string    `json:"cause"` // why, as a sentence
	Change
}

// Change says who caused an event. It is empty unless a client did.
type Change struct {
	User    string `json:"user,omitempty"`
	Tenant  string `json:"tenant,omitempty"`  // the tenant that is the user, or whose database the user had selected
	Client  string `json:"client,omitempty"`  // the client's address
	Via     string `json:"via,omitempty"`     // the address of another node's proxy, which has reported Client
	Repeats int64  `json:"repeats,omitempty"` // later equal changes without events of their own
	// LastRepeat is the time of the last of those.
	LastRepeat int64 `json:"last_repeat,omitempty"`
	Nodes      int   `json:"nodes,omitempty"` // how many nodes have recorded it; only in merged events
}

// IsChange reports whether a client caused the event. Only a user with @admin may see such an event.
func (c Change) IsChange() bool { return c.Client != "" }

// ClientHost is Client without its port.
func (c Change) ClientHost() string {
	return c.Client[:max(strings.LastIndexByte(c.Client, ':'), 0)]
}
