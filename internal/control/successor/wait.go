package successor

import (
	"fmt"
	"regexp"
)

// Reason is the kind of a Wait.
type Reason byte

const (
	None            Reason = iota
	AbsentMember           // a member of the in-sync set may have the only copy of acknowledged writes
	Rollback               // the primary was started from an old copy of its directory, and no replica is current
	StartingReplica        // a replica will report its data
	SilentReplica          // a replica may report its data; this wait ends by itself
	Undecided              // a replica and the primary may each have writes that the other lacks
	Unfit                  // the best candidate has an Impairment
	Unelectable            // the best candidate has a Defect, or is a standby of a synchronous shard
)

// postpones reports whether no successor may be chosen during such a wait.
func (r Reason) postpones() bool { return r != None && r < Unfit }

// Wait says what a shard waits for.
type Wait struct {
	Reason     Reason
	Node       string // the ID of the node that it waits for
	Defect     Defect
	Impairment Impairment
	// Command ends the wait when it is run on the node with the ID On. It is "" if the wait ends by itself, or only a
	// repair can end it.
	Command, On string
}

var defectTexts = [...]string{
	Diverged:   "could not apply a command of its primary",
	Obsolete:   "has not synchronized since the last promotion, so it lacks all writes since then",
	Incomplete: "lacks keys that a reshard has moved to the shard",
	RolledBack: "was started from an old copy of its directory",
	Missing:    "has no data of the shard",
}

// String completes a sentence that begins with the node.
func (d Defect) String() string { return defectTexts[d] }

var impairmentTexts = [...]string{
	Busy:          "is busy with a script or a slow command",
	RefusesWrites: "refuses writes because of a disk error",
	NoProgress:    "has not been elected, for a reason that its log names",
	CannotSave:    "cannot write to its disk",
	Loading:       "is loading its data",
}

// String completes a sentence that begins with the node.
func (i Impairment) String() string { return impairmentTexts[i] }

// Describe completes "waiting for", and ends with the remedy. name describes the node with an ID, and begins with that
// ID.
func (w Wait) Describe(name func(id string) string) string {
	node, run := name(w.Node), fmt.Sprintf("run %s on %s", w.Command, name(w.On))
	switch w.Reason {
	case AbsentMember:
		return "in-sync replica " + node + ", which may have the only copy of acknowledged writes: " +
			"bring it back or, to accept their loss, " + run
	case Rollback:
		return "a current replica, as this node " + RolledBack.String() + ". To continue without one, " + run
	case StartingReplica:
		return "replica " + node + " to load its data or to answer, as it may have newer data. " +
			"If it is stuck, stopping it ends this wait, at the risk of losing that data"
	case SilentReplica:
		return "replica " + node + " to describe its data"
	case Undecided:
		return "a decision about replica " + node + ", whose data cannot be compared. To keep its data, " + run
	case Unfit:
		text := "replica " + node + ", which has the newest data but " + w.Impairment.String()
		switch {
		case w.Impairment == Busy:
			return text + ". A function needs FUNCTION KILL. To end a script, " + run
		case w.Command != "":
			return text + ". Repair it or, to give up the writes that only it has, " + run
		}
		return text
	case Unelectable:
		text := "standby " + node + ", which has newer data than any node of the in-sync set"
		if w.Defect == Diverged || w.Defect == Missing {
			text = "replica " + node + ", which may have newer data but has diverged"
		} else if w.Defect != Sound {
			text = "replica " + node + ", which has newer data but " + w.Defect.String()
		}
		return "a decision about " + text +
			". To discard its data, use CLUSTER ACCEPTLOSS " + w.Node + " on this node. To keep it, " + run
	}
	return ""
}

var remedy = regexp.MustCompile(`, run ([A-Z][A-Z ]+[A-Z](?: [0-9a-f]{40})*) on ([0-9a-f]{40})\b[^,]*$`)

// Remedy finds the command, and the ID of its node, at the end of a text from Describe. Both are "" if it has none.
func Remedy(text string) (command, on string) {
	if found := remedy.FindStringSubmatch(text); found != nil {
		return found[1], found[2]
	}
	return "", ""
}
