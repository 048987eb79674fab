package chaos

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// Seat is the place of a node in the shard of an outage round, which has a primary and two replicas.
type Seat string

// The seats. The replicas are told apart by their IDs, because IDs break the ties between equal successors.
const (
	ThePrimary    Seat = "the primary"
	FirstReplica  Seat = "the first replica"
	SecondReplica Seat = "the second replica"
)

var seats = []Seat{ThePrimary, FirstReplica, SecondReplica}

// Fault is what happens to a node that is not impaired. The zero value leaves it alone.
type Fault string

// The faults. A crash and a partition last until the round ends.
const (
	Crashes     Fault = "crashes"
	IsRestarted Fault = "is restarted"
	IsCutOff    Fault = "is cut off"
)

// Mode is how the cluster of an outage round is set up.
type Mode struct {
	Synchronous bool
	FixedVoters bool // the three nodes of the shard; otherwise its primary votes with those of two other shards
	Autopilot   bool // needs FixedVoters
}

// Modes lists them all.
var Modes = []Mode{
	{Synchronous: true, FixedVoters: true}, {},
	{Synchronous: true}, {FixedVoters: true},
	{Synchronous: true, FixedVoters: true, Autopilot: true}, {FixedVoters: true, Autopilot: true},
}

func (m Mode) String() string {
	durability, voters := "async", "the primaries vote"
	if m.Synchronous {
		durability = "sync"
	}
	if m.Autopilot {
		voters = "autopilot"
	} else if m.FixedVoters {
		voters = "fixed voters"
	}
	return durability + ", " + voters
}

// OutageRound impairs one node of a shard, and then lets faults hit the others.
type OutageRound struct {
	Mode
	Impaired   Seat
	Impairment Impairment
	Faults     map[Seat]Fault
}

func (r OutageRound) String() string {
	text := fmt.Sprintf("%s: %s is %s", r.Mode, r.Impaired, r.Impairment)
	for _, seat := range seats {
		if fault := r.Faults[seat]; fault != "" {
			text += fmt.Sprintf(", %s %s", seat, fault)
		}
	}
	return text
}

// RandomOutageRound draws a round. Consecutive seeds take turns through the modes and the impairments, so any 42 of
// them have each pair once.
func RandomOutageRound(seed uint64) OutageRound {
	rng := rand.New(rand.NewPCG(seed, 0x6f7574616765))
	r := OutageRound{
		Mode: Modes[seed%uint64(len(Modes))], Impairment: Impairments[seed%uint64(len(Impairments))],
		Impaired: seats[rng.IntN(len(seats))], Faults: map[Seat]Fault{},
	}
	if r.Impairment == Diverged && r.Impaired == ThePrimary {
		r.Impaired = seats[1+rng.IntN(2)]
	}
	for _, seat := range seats {
		faults := []Fault{"", "", "", "", "", Crashes, IsRestarted, IsCutOff}
		if seat == ThePrimary {
			faults = []Fault{"", Crashes, Crashes, IsRestarted, IsRestarted, IsRestarted, IsCutOff, IsCutOff}
		}
		if fault := faults[rng.IntN(len(faults))]; fault != "" && seat != r.Impaired {
			r.Faults[seat] = fault
		}
	}
	return r
}

// excuse says why the shard may need an operator. If it returns "", the shard must accept writes by itself.
func (r OutageRound) excuse() string {
	// A restarted node has only its files, and cannot prove alone that they have every acknowledged write.
	fit := func(seat Seat) bool { return seat != r.Impaired && r.Faults[seat] == "" }
	// A replica that has diverged or is loading has left the in-sync set. Together, all members have the proof.
	leftSet := r.Impaired != ThePrimary && (r.Impairment == Diverged || r.Impairment == Loading)
	allMembersRun := r.Synchronous && leftSet && !slices.ContainsFunc(seats, r.isGone)
	switch primary := r.Impaired == ThePrimary; {
	case !r.hasMajority():
		return "no majority of the voters can vote"
	case !slices.ContainsFunc(seats, fit) && !allMembersRun:
		return "no fit copy has kept running"
	case primary && r.Impairment == StuckInScript:
		return "a busy script causes no failover, as in Redis"
	case primary && r.Impairment == DiskFull && !r.Synchronous && !r.Autopilot:
		return "an asynchronous primary with a full disk steps down only under the autopilot"
	case primary && r.Impairment == Loading && !r.Synchronous:
		return "the files of an asynchronous primary may have writes that no replica has"
	}
	return ""
}

func (r OutageRound) isGone(seat Seat) bool {
	return r.Faults[seat] == Crashes || r.Faults[seat] == IsCutOff
}

// hasMajority reports whether a majority of the voters is running, connected, and able to save a vote.
func (r OutageRound) hasMajority() bool {
	if !r.FixedVoters {
		return true // the primaries of the other two shards
	}
	able := 0
	for _, seat := range seats {
		cannotSave := seat == r.Impaired && r.Impairment.affectsDisk()
		if !r.isGone(seat) && !cannotSave {
			able++
		}
	}
	return able > len(seats)/2
}
