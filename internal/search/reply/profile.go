package reply

import (
	"time"

	"clusternode/internal/search/shard"
	"clusternode/resp"
)

// Profile describes how a query ran.
type Profile struct {
	Total, Parsing time.Duration
	// Rounds is more than 1 if a change in the cluster or the index made the query start again.
	Rounds int
	// Plan is the output of FT.EXPLAIN, or empty with LIMITED.
	Plan   string
	Shards []ShardProfile
}

// ShardProfile is the work of one shard in the last round.
type ShardProfile struct {
	NodeID string
	Steps  []shard.Step
}

// Write writes the reply of FT.PROFILE, and calls results for that of the profiled command.
func (p *Profile) Write(w *resp.Writer, results func()) {
	if w.Proto == 3 {
		w.Map(2)
	} else {
		w.Array(2)
	}
	label(w, "Results")
	results()
	label(w, "Profile")
	w.Map(2)
	w.SimpleString("Shards")
	w.Array(len(p.Shards))
	for _, s := range p.Shards {
		s.write(w)
	}
	w.SimpleString("Coordinator")
	if p.Plan == "" {
		w.Map(3)
	} else {
		w.Map(4)
		w.SimpleString("Query plan")
		w.BulkString(p.Plan)
	}
	milliseconds(w, "Total Coordinator time", p.Total)
	milliseconds(w, "Parsing time", p.Parsing)
	w.SimpleString("Rounds")
	w.Int(int64(p.Rounds))
}

func (s ShardProfile) write(w *resp.Writer) {
	var total time.Duration
	for _, step := range s.Steps {
		total += step.Time
	}
	w.Map(3)
	w.SimpleString("Shard ID")
	w.BulkString(s.NodeID)
	milliseconds(w, "Total profile time", total)
	w.SimpleString("Result processors profile")
	w.Array(len(s.Steps))
	for _, step := range s.Steps {
		w.Map(3)
		w.SimpleString("Type")
		w.BulkString(step.Type)
		milliseconds(w, "Time", step.Time)
		w.SimpleString("Results processed")
		w.Int(int64(step.Results))
	}
}
