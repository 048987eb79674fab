package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Shared describes the shared settings, users and libraries on one node. The zero value shares nothing.
type Shared struct {
	State            string // as in CLUSTER SHARED STATUS
	Version, Applied uint64
	Behind           time.Duration // for how long it has not been current
	Ready            bool          // it has applied a confirmed state, or there is none
	WaitsFor         string
	SaveError        string
	Problems         []string // each completes "cannot apply"
	Settings         []string // the names of the shared directives
	Users, Functions bool     // they are shared
}

// maxSharedLag is well above the time that a change takes to spread.
const maxSharedLag = 3 * time.Second

func (s *Shared) judge(l *findings) {
	waitsFor := strings.TrimRight(cmp.Or(s.WaitsFor, "a command or a load to end"), ".")
	switch {
	case s.Behind > maxSharedLag:
		l.add(SharedLagging, "", "may have outdated shared settings, users and libraries: it has applied version %d, and knows of version %d. It is waiting for %s.",
			s.Applied, s.Version, waitsFor)
	case s.State == "starting" && s.WaitsFor != "":
		l.add(SharedWaiting, "", "is configured to share users or functions, and refuses to change them until sharing has begun. It is waiting for %s.", waitsFor)
	}
	if len(s.Problems) > 0 {
		more := ""
		if n := len(s.Problems) - 1; n > 0 {
			more = fmt.Sprintf(" (and %d more)", n)
		}
		l.add(SharedApplyFailed, "CLUSTER SHARED STATUS", "cannot apply %s%s. It keeps what it had, and tries again every second. For the full list, run:",
			strings.TrimRight(s.Problems[0], "."), more)
	}
	if s.SaveError != "" {
		l.add(SharedSaveFailed, "", "cannot save the shared state: %s. As a voter it acknowledges no change of it. Free or repair its disk.", s.SaveError)
	}
}

// adaptCommands replaces CONFIG SET for a shared directive, because the node would refuse it.
func (s *Shared) adaptCommands(l findings) {
	for i, f := range l {
		args, isSet := strings.CutPrefix(f.Command, "CONFIG SET ")
		if name, _, _ := strings.Cut(args, " "); isSet && slices.Contains(s.Settings, name) {
			l[i].Command = "CLUSTER " + f.Command
			l[i].Text = strings.TrimSuffix(f.Text, ":") + " (the setting is shared, so this changes all nodes):"
		}
	}
}

func (s *Shared) notReady() string {
	if s.Version == 0 || s.Ready {
		return ""
	}
	return "shared_state: waiting for " + cmp.Or(s.WaitsFor, "the node to apply it")
}
