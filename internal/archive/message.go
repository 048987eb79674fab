package archive

import (
	"bytes"
	"encoding/json"
	"fmt"

	"clusternode/internal/archive/format"
)

// messagePrefix begins the argument of a PING that is a mark. Other servers, and older releases, ignore it.
const messagePrefix = "archive/1 "

// message is a mark as the replication stream has it. Its offset is the one before the PING.
type message struct {
	Time      int64 `json:"t"`
	Uploaded  int64 `json:"u"` // the store has the stream up to this offset
	Committed int64 `json:"c"`
	// LastWrite dates the writes since the previous mark more exactly, if they ended earlier.
	LastWrite format.Mark `json:"w,omitzero"`
	Cut       *cut        `json:"cut,omitempty"` // a segment ends here
	End       bool        `json:"end,omitempty"` // the branch ends here
}

// cut has everything that a replica needs to begin recording.
type cut struct {
	Store     string        `json:"store"` // a digest of the URL
	Layout    format.Layout `json:"layout"`
	NewLayout bool          `json:"new,omitempty"` // Layout begins at this mark, whatever its Offset says
	Base      baseInfo      `json:"base"`
}

// baseInfo describes the newest uploaded base from which the stream is complete. The zero value means none.
type baseInfo struct {
	Offset int64  `json:"offset"`
	Time   int64  `json:"time"`
	Size   int64  `json:"size"`
	Keys   string `json:"keys"` // a digest of archive-encryption-key; "" after RenewBase
}

func (b baseInfo) exists() bool { return b.Size > 0 }

func (m *message) command() []byte {
	text, _ := json.Marshal(m) // no field can fail
	return fmt.Appendf(nil, "*2\r\n$4\r\nPING\r\n$%d\r\n%s%s\r\n", len(messagePrefix)+len(text), messagePrefix, text)
}

func parseMessage(argument []byte) (m message, ok bool) {
	text, ok := bytes.CutPrefix(argument, []byte(messagePrefix))
	if !ok || len(text) > format.MaxManifest || json.Unmarshal(text, &m) != nil {
		return m, false
	}
	return m, m.Time > 0 && (m.Cut == nil || m.Cut.Layout.Valid())
}
