package machine

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"

	"clusternode/internal/storage/archive/format"
)

// messagePrefix begins the argument of a PING that is a mark. Other servers, and older releases, ignore it.
const messagePrefix = "archive/1 "

// Message is a mark as the replication stream has it. Its offset is the one before the PING.
type Message struct {
	Time      int64 `json:"t"`
	Uploaded  int64 `json:"u"` // the store has the stream up to this offset
	Committed int64 `json:"c"`
	// LastWrite dates the writes since the previous mark more exactly, if they ended earlier.
	LastWrite format.Mark `json:"w,omitzero"`
	Cut       *Cut        `json:"cut,omitempty"` // a segment ends here
	End       bool        `json:"end,omitempty"` // the branch ends here
	// Replaced means that the primary's data has changed outside the stream, so that the replica's now differs.
	Replaced bool `json:"replaced,omitempty"`
}

// Cut has everything that a replica needs to begin recording.
type Cut struct {
	Store     string        `json:"store"` // a digest of the URL
	Layout    format.Layout `json:"layout"`
	NewLayout bool          `json:"new,omitempty"` // Layout begins at this mark, whatever its Offset says
	Base      Base          `json:"base"`
	StoreIDs  []string      `json:"store_ids,omitempty"`
	Async     bool          `json:"async,omitempty"` // every write is committed at once
	// HiddenBase takes the place of Base after a mark with Replaced. A replica of 0.4.0 ignores that mark, but without a Base,
	// it takes no routine snapshot, and a new one after its promotion.
	HiddenBase Base `json:"hidden_base,omitzero"`
	// ForkTime bounds the time of the last write before the fork, if that is known. An AOF has no mark for it.
	ForkTime int64 `json:"fork_time,omitempty"`
}

// Base describes the newest uploaded base from which the stream is complete. The zero value means none.
type Base struct {
	Offset int64  `json:"offset"`
	Time   int64  `json:"time"`
	Size   int64  `json:"size"`
	Keys   string `json:"keys"` // a digest of archive-encryption-key; "" after RenewBase
}

func (b Base) exists() bool { return b.Size > 0 }

// Command returns the PING.
func (m *Message) Command() []byte {
	text, _ := json.Marshal(m) // no field can fail
	return fmt.Appendf(nil, "*2\r\n$4\r\nPING\r\n$%d\r\n%s%s\r\n", len(messagePrefix)+len(text), messagePrefix, text)
}

// SkimMessage is a quick ParseMessage for the many marks of an AOF. It sets only Time, Uploaded, End and Replaced.
func SkimMessage(argument []byte) (m Message, ok bool) {
	number := func(prefix string) int64 {
		rest, found := bytes.CutPrefix(argument, []byte(prefix))
		digits, rest, _ := bytes.Cut(rest, []byte(","))
		n, err := strconv.ParseInt(string(digits), 10, 64)
		argument, ok = rest, ok && found && err == nil
		return n
	}
	ok = true
	m.Time = number(messagePrefix + `{"t":`)
	m.Uploaded = number(`"u":`)
	m.Replaced = bytes.HasSuffix(argument, []byte(`"replaced":true}`))
	m.End = bytes.HasSuffix(argument, []byte(`"end":true}`)) || bytes.HasSuffix(argument, []byte(`"end":true,"replaced":true}`))
	return m, ok && m.Time > 0
}

// HasCut reports whether the argument of a mark has a Cut, without parsing it.
func HasCut(argument []byte) bool { return bytes.Contains(argument, []byte(`"cut":{`)) }

// ParseMessage takes the argument of a PING, and reports whether it is a mark.
func ParseMessage(argument []byte) (m Message, ok bool) {
	text, ok := bytes.CutPrefix(argument, []byte(messagePrefix))
	if !ok || len(text) > format.MaxManifest || json.Unmarshal(text, &m) != nil {
		return m, false
	}
	return m, m.Time > 0 && (m.Cut == nil || m.Cut.Layout.Valid())
}
