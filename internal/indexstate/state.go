package indexstate

import "clusternode/resp"

// State describes all indexes of a node. A build that makes no progress does not count, because waiting
// for it would not help. The values are part of the bus protocol.
type State uint8

// The states, from the best to the worst.
const (
	Ready State = iota
	// Building means that the node has been building a new index or adding fields to one for a while, or that an
	// index is seconds behind the keys.
	Building
	// Restoring means that the node has loaded its data, and is building the indexes that existed before.
	Restoring
)

// InfoField is the name of the state in INFO replication, where it appears unless it is Ready.
const InfoField = "search_index_state"

func (s State) String() string {
	return [...]string{"ready", "building", "restoring"}[min(s, Restoring)]
}

// Parse is the inverse of String. Any other text is Ready.
func Parse(text string) State {
	for s := Building; s <= Restoring; s++ {
		if text == s.String() {
			return s
		}
	}
	return Ready
}

// Behind reports whether a replica in this state may lack an index that its primary serves.
func (s State) Behind(primary State) bool { return s >= Restoring || s == Building && primary == Ready }

// ackOption follows the offset of a REPLCONF ACK. Other servers ignore it.
const ackOption = "INDEXES"

var notices = func() (encoded [Restoring + 1]string) {
	for s := range encoded {
		var w resp.Writer
		w.Strings([]string{"REPLCONF", "ACK", "0", ackOption, State(s).String()})
		encoded[s] = string(w.Buf)
	}
	return encoded
}()

// Notice returns the encoded command with which a replica tells its primary of this state. last is the previous
// result on the same connection, or "". The result equals last if there is nothing to tell.
func (s State) Notice(last string) string {
	if s == Ready && last == "" {
		return ""
	}
	return notices[s]
}

// ParseNotice returns the state in a REPLCONF ACK, if that is a Notice.
func ParseNotice(args [][]byte) (s State, ok bool) {
	if len(args) != 5 || string(args[3]) != ackOption {
		return Ready, false
	}
	return Parse(string(args[4])), true
}
