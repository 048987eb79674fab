package audit

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/overview"
	"clusternode/internal/timeline"
	"clusternode/resp"
)

// aroundEvents extends the handler of CLUSTER EVENTS, which by itself leaves out all changes.
func (r *Recorder) aroundEvents(next core.Handler) core.Handler {
	return func(x *core.Ctx) {
		args := x.Args[2:]
		since, lists := parseSince(args)
		switch {
		case x.C.Has(core.ClientProxied):
			next(x)
		case len(args) > 0 && is(args[0], "restore"):
			r.reportRestore(x, args[1:])
		case r.events == nil:
			next(x)
		case len(args) == 1 && is(args[0], "scope") && r.isAdmin(x):
			x.W.BulkString(overview.ScopeAll)
		case len(args) == 1 && is(args[0], "scope"):
			x.W.BulkString(overview.ScopeCluster)
		case lists && r.isAdmin(x):
			timeline.WriteReply(x.W, r.events.Events(since))
		default:
			next(x)
		}
	}
}

func is(arg []byte, word string) bool { return bytes.EqualFold(arg, []byte(word)) }

// parseSince reads [SINCE unix-time-milliseconds].
func parseSince(args [][]byte) (since int64, ok bool) {
	if len(args) != 2 || !is(args[0], "since") {
		return 0, len(args) == 0
	}
	since, ok = resp.ParseInt(args[1])
	return since, ok && since >= 0
}

func (r *Recorder) isAdmin(x *core.Ctx) bool {
	u := r.o.Restricted(x)
	return u == nil || u.IsAdmin()
}

// restoreActions has the wording for each state of a restore.
var restoreActions = map[string]string{
	"started":  "started a restore",
	"finished": "completed a restore",
	"failed":   "ran a restore that failed",
}

// reportRestore is CLUSTER EVENTS RESTORE id STARTED|FINISHED|FAILED keys [option ...], with which a tool reports its own
// restore. The event has the user and the address of the connection. Its ID depends on the user, so a client can neither
// name another user nor replace that user's event.
func (r *Recorder) reportRestore(x *core.Ctx, args [][]byte) {
	if len(args) < 3 {
		x.W.Error(resp.ErrSyntax)
		return
	}
	state := string(bytes.ToLower(args[1]))
	keys, ok := resp.ParseInt(args[2])
	if restoreActions[state] == "" || !ok || keys < 0 {
		x.W.Error(resp.ErrSyntax)
		return
	}
	if u := r.o.Restricted(x); u != nil && !u.MayRun("restore") {
		x.W.Error("NOPERM Only a user that may run RESTORE can report a restore")
		return
	}
	c := r.newChange(x, overview.EventRestore, time.Now())
	c.action = restoreActions[state]
	if len(args) > 3 {
		c.details = ":" + joinArguments(args[3:])
	}
	rank := timeline.Involved // the report of the end outranks it, even if only some nodes get that
	if state != "started" {
		rank = timeline.Acted
		c.note = "It restored " + errtext.Count(int(keys), "key") + "."
	}
	id := sha256.Sum256(slices.Concat([]byte(x.C.User+" "), args[0]))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.publish(r.entry(c, hex.EncodeToString(id[:16]), rank))
	r.log(c)
	x.W.OK()
}
