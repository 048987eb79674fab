package errtext

import "strings"

// An error reply has one of these phrases if its command may have changed something although it failed.
const (
	MayStillTakeEffect = "may still take effect"
	WasCommitted       = "was committed"
	MayHaveDeleted     = "some of its documents may have been deleted. Repeat the command"
)

// MayHaveTakenEffect reports whether an error reply says that its command may have changed something. It ignores the
// phrases in other errors, which may repeat a client's argument.
func MayHaveTakenEffect(reply string) bool {
	if strings.HasPrefix(reply, "ERR The change ") {
		return strings.Contains(reply, MayStillTakeEffect) || strings.Contains(reply, WasCommitted)
	}
	return strings.HasSuffix(reply, MayHaveDeleted)
}
