package machine

import "clusternode/internal/storage/archive/format"

// Action is work for the driver. After each call, it executes those of [Machine.Actions] in order. Its recorder must not
// read further from when it takes the Input until then, or it could pass the offset of an event.
type Action interface{ action() }

type (
	// Pin keeps the stream from an offset on, in place of any earlier Pin.
	Pin struct{ Offset int64 }
	// Unpin ends that.
	Unpin struct{}

	// Start begins a recorder, which waits for the end of the previous one.
	Start struct {
		Branch *Branch
		Layout *format.Layout
		Offset int64
		Tail   []byte // the first bytes to record, which end at Offset
		Held   bool   // its objects are not uploaded before they are released
		// Continues means that it begins where the previous recorder has ended, and takes over the held objects. Otherwise
		// they are uploaded as far as they are committed, which is at least up to Committed.
		Continues bool
		Committed int64
		Reopens   bool // it also takes over the open segment; see [Machine.Reopen]
	}
	// Append puts a mark into the stream. The driver passes it to [Machine.Appended], and the result to the recorder.
	Append struct {
		Message Message
		branch  *Branch
		event   Event
		first   bool // no restore point follows it yet
	}
	// Event is a mark for the recorder. The first has a layout, unless the Start has Reopens.
	Event struct {
		format.Mark
		LastWrite format.Mark    // an earlier mark, or zero
		Layout    *format.Layout // a segment with this layout begins
		NewShared bool           // the layout's shared state must be uploaded
		Last      bool
		End       *format.End // of a primary's last event

		// Only a replica has these.
		ReadOnly bool // it is no mark: the recorder copies the stream up to its offset, before a resynchronization drops it
		// Held objects up to Release are uploaded, and then those up to Uploaded are dropped.
		Release, Uploaded int64
		Committed         int64
	}
	// Abandon stops the recorder without a last segment.
	Abandon struct{}

	// SetReplaced changes Stream.Replaced. A full resynchronization resets it too.
	SetReplaced bool
	// Wake asks for a Tick at once.
	Wake struct{}
	// Log is a line for the log.
	Log struct {
		Level Level
		Text  string
	}

	// Run starts a task. The driver passes it to [Machine.Done] afterwards.
	Run struct {
		Task      Task
		Branch    *Branch // nil if the node has none
		Header    format.Branch
		Base      Base
		Uploaded  int64
		Routine   bool  // a base snapshot waits for its turn
		State     State // to save
		HasRegion bool  // for Audit; see Node
	}
	// CancelBase interrupts the task that takes or seeks a base snapshot.
	CancelBase struct{}
	// LeaveLineage gives the cluster another ID, if it still has this one.
	LeaveLineage struct{ Cluster string }
)

func (Pin) action()          {}
func (Unpin) action()        {}
func (Start) action()        {}
func (Append) action()       {}
func (Event) action()        {}
func (Abandon) action()      {}
func (SetReplaced) action()  {}
func (Wake) action()         {}
func (Log) action()          {}
func (Run) action()          {}
func (CancelBase) action()   {}
func (LeaveLineage) action() {}

// Level is a log level.
type Level int

const (
	Verbose Level = iota
	Notice
	Warning
)
