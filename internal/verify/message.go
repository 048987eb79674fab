package verify

import (
	"encoding/json"
	"fmt"

	"clusternode/internal/verify/digest"
)

// messagePrefix begins the argument of a PING that is a message. A node ignores those of other versions.
var messagePrefix = fmt.Appendf(nil, "verify/%d ", digest.Version)

// message begins or ends a scan.
type message struct {
	digest.Request
	Time      int64 `json:"time,omitempty"` // the primary's, which decides on all nodes what has expired
	Scheduled bool  `json:"scheduled,omitempty"`

	End digest.State `json:"end,omitempty"` // how the primary's scan ended; "" at the beginning
	Sum uint64       `json:"sum,omitempty"`
}

func (m *message) command() []byte {
	text, _ := json.Marshal(m) // no field can fail
	return fmt.Appendf(nil, "*2\r\n$4\r\nPING\r\n$%d\r\n%s%s\r\n", len(messagePrefix)+len(text), messagePrefix, text)
}

func parse(text []byte) (m message, valid bool) {
	if len(text) > maxJSONSize || json.Unmarshal(text, &m) != nil {
		return m, false
	}
	return m, len(m.List) <= digest.MaxListedBuckets
}
