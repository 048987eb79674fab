package latency

import (
	"strings"

	"clusternode/config"
	"clusternode/internal/command/core"
	servercmd "clusternode/internal/command/server"
)

// bindCommandLogs reads the directives of the logs of large requests and replies, and the limits of
// entries. It follows CONFIG SET.
func (t *Tracker) bindCommandLogs(c *config.Config) {
	t.entryArgs, t.entryArgBytes = c.Var("slowlog-entry-max-argc"), c.Var("slowlog-entry-max-string-len")
	bind := func(l *slowlog, threshold, maxLen string) {
		apply := func() error {
			least := c.Int(threshold)
			if least < 0 || c.Int(maxLen) == 0 {
				least = never
			}
			l.maxLen.Store(c.Int(maxLen))
			l.threshold.Store(least)
			return nil
		}
		_ = apply() // it cannot fail
		c.HookAll(apply, threshold, maxLen)
	}
	bind(&t.requests, "commandlog-request-larger-than", "commandlog-large-request-max-len")
	bind(&t.replies, "commandlog-reply-larger-than", "commandlog-large-reply-max-len")
}

// IsLargeRequest reports whether a request of so many bytes must be logged.
func (t *Tracker) IsLargeRequest(bytes int) bool { return int64(bytes) >= t.requests.threshold.Load() }

// IsLargeReply reports whether a reply of so many bytes must be passed to NoteLargeReply.
func (t *Tracker) IsLargeReply(bytes int) bool { return int64(bytes) >= t.replies.threshold.Load() }

// LargeRequest copies a request before it runs, and returns the function that logs it. The caller drops
// that if the request will be parsed again. It is nil for a command that is not logged, or a nil spec.
func (t *Tracker) LargeRequest(spec *core.Spec, args [][]byte, bytes int, addr, name string) (log func()) {
	if spec == nil || spec.Is(core.SkipSlowlog) || !spec.ArityOK(len(args)) {
		return nil
	}
	e := t.newEntry(spec, args, int64(bytes), addr, name)
	return func() { t.requests.add(e) }
}

// NoteLargeReply logs a command whose reply had so many bytes.
func (t *Tracker) NoteLargeReply(spec *core.Spec, args [][]byte, bytes int, addr, name string) {
	if !spec.Is(core.SkipSlowlog) {
		t.replies.add(t.newEntry(spec, args, int64(bytes), addr, name))
	}
}

// namedLog returns the log that the last argument names, or replies an error and returns nil.
func (t *Tracker) namedLog(x *core.Ctx) *slowlog {
	switch strings.ToLower(string(x.Args[len(x.Args)-1])) {
	case "slow":
		return &t.slowlog
	case "large-request":
		return &t.requests
	case "large-reply":
		return &t.replies
	}
	x.W.Error("ERR type should be one of the following: slow, large-request, large-reply")
	return nil
}

func (t *Tracker) handleCommandlogGet(x *core.Ctx) {
	if count, ok := servercmd.CommandlogCount(x); ok {
		if l := t.namedLog(x); l != nil {
			l.reply(x.W, count, false)
		}
	}
}

func (t *Tracker) handleCommandlogLen(x *core.Ctx) {
	if l := t.namedLog(x); l != nil {
		x.W.Int(int64(l.len()))
	}
}

func (t *Tracker) handleCommandlogReset(x *core.Ctx) {
	if l := t.namedLog(x); l != nil {
		l.reset()
		x.W.OK()
	}
}
