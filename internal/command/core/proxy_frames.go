package core

import (
	"bytes"
	"strconv"
	"strings"

	"clusternode/resp"
	"clusternode/slots"
)

// On a proxied connection, a frame is a line that begins with '@' in place of a reply. No handler or script can produce
// one. See docs/internals/proxy.md.

// ProxyControl returns the subcommand of the proxy's control command, or "" if args are something else.
func ProxyControl(args [][]byte) string {
	if len(args) != 2 || string(args[0]) != "@proxy" {
		return ""
	}
	return string(args[1])
}

// WriteFrame writes a frame. The text must have no line break.
func WriteFrame(w *resp.Writer, text string) {
	w.Buf = append(append(append(w.Buf, '@'), text...), "\r\n"...)
}

// ProxyRepeats reports whether the proxy should get the refusal of a command as a frame: another node or a later time
// resolves it, or the commands behind a refused MULTI would run one by one. spec may be nil.
func ProxyRepeats(spec *Spec, refusal string) bool {
	switch code, _, _ := strings.Cut(refusal, " "); code {
	case "MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "LOADING", "MASTERDOWN", "READONLY":
		return true
	}
	return spec != nil && spec.FullName() == "multi"
}

// ProxyRedirect is the text of MOVED or ASK for the proxy, which finds a node by its ID.
func ProxyRedirect(v slots.Verdict, slot slots.Slot, to *slots.Node) string {
	if v == slots.Moved {
		return "MOVED " + strconv.Itoa(int(slot)) + " " + to.ID
	}
	return "ASK " + strconv.Itoa(int(slot)) + " " + to.ID
}

// ProxyStreamIDs returns the end of the frame for a blocked XREAD: a tab and its IDs, in which "$" has been resolved.
// The proxy repeats the command with them, or it would miss entries. For other commands it returns "".
func ProxyStreamIDs(spec *Spec, args [][]byte) string {
	if spec.Name != "xread" {
		return ""
	}
	keys, _ := spec.KeyPositions(args, nil) // it has been executed
	return "\t" + string(bytes.Join(args[len(args)-len(keys):], []byte(" ")))
}
