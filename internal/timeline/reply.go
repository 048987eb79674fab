package timeline

// ReplyWriter writes RESP.
type ReplyWriter interface {
	Array(n int)
	Map(pairs int)
	BulkString(s string)
	Int(n int64)
}

// WriteReply writes the reply of CLUSTER EVENTS.
func WriteReply(w ReplyWriter, entries []Entry) {
	text := func(name, value string) {
		w.BulkString(name)
		w.BulkString(value)
	}
	number := func(name string, value int64) {
		w.BulkString(name)
		w.Int(value)
	}
	w.Array(len(entries))
	for _, e := range entries {
		if e.IsChange() {
			w.Map(14)
		} else {
			w.Map(8)
		}
		text("id", e.ID)
		number("time", e.Time)
		number("updated", e.Updated)
		text("kind", string(e.Kind))
		text("node", e.Node)
		text("text", e.Text)
		text("cause", e.Cause)
		number("rank", int64(e.Rank))
		if e.IsChange() {
			text("user", e.User)
			text("tenant", e.Tenant)
			text("client", e.Client)
			text("via", e.Via)
			number("repeats", e.Repeats)
			number("last-repeat", e.LastRepeat)
		}
	}
}
