package compression

import "clusternode/resp"

// A replica tells its primary whether it compresses: with a capability before PSYNC, and with a notice on a change.

// Capability is the value of REPLCONF capa. Other servers ignore it.
const Capability = "value-compression"

// ackOption follows the offset of a REPLCONF ACK. Other servers ignore it.
const ackOption = "COMPRESSION"

// AppendNotice appends the command that tells a primary of a change.
func AppendNotice(b []byte, compresses bool) []byte {
	word := "no"
	if compresses {
		word = "yes"
	}
	w := resp.Writer{Buf: b}
	w.Strings([]string{"REPLCONF", "ACK", "0", ackOption, word})
	return w.Buf
}

// ParseNotice reads the arguments of a REPLCONF ACK. ok is false if it is no notice.
func ParseNotice(args [][]byte) (compresses, ok bool) {
	if len(args) != 5 || string(args[3]) != ackOption {
		return false, false
	}
	return string(args[4]) == "yes", true
}
