package client

import (
	"strings"
	"sync"
	"time"
)

// Refusals remembers NOPERM replies for a while, so that repeated checks do not fill ACL LOG.
type Refusals struct{ byCommand sync.Map }

const refusalLasts = 10 * time.Minute

// recall returns the reply that a node gave to a command, or "". r may be nil.
func (r *Refusals) recall(addr string, args []string) string {
	if r != nil {
		if found, ok := r.byCommand.Load(addr + " " + strings.Join(args, " ")); ok && time.Now().Before(found.(refusal).until) {
			return found.(refusal).text
		}
	}
	return ""
}

func (r *Refusals) note(addr string, args []string, reply string) {
	if r != nil && strings.HasPrefix(reply, "NOPERM") {
		r.byCommand.Store(addr+" "+strings.Join(args, " "), refusal{reply, time.Now().Add(refusalLasts)})
	}
}

type refusal struct {
	text  string
	until time.Time
}
