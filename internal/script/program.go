package script

import (
	"sync/atomic"

	"clusternode/internal/script/luaflow"
	"clusternode/resp"
)

// Host is the server as a running script sees it. Its methods are called on the
// goroutine of Run. An abort error ends the script, whatever pcall or coroutines
// do. The text of every error starts with a code such as "ERR".
type Host interface {
	// Call runs a command and returns its reply in RESP version proto. The reply
	// must stay valid until the next Call. The host may replace elements of args
	// but must not keep them.
	Call(args [][]byte, proto int) (reply []byte, abort error)
	// Poll is called after work that takes about as long as 8,192 instructions, and
	// before a Call that follows more than a few.
	Poll() (abort error)
	// Log implements redis.log. Levels range from 0 (debug) to 3 (warning).
	Log(level int, message string)
	// SetRepl implements redis.set_repl: 1 is the AOF and 2 the replicas.
	SetRepl(mask int) error
	// CheckCommand implements redis.acl_check_cmd, which raises the error or
	// returns whether the user may run the command.
	CheckCommand(args [][]byte) (allowed bool, err error)
}

// AbortObserver is a Host that learns when a script is ended by an error that it cannot catch.
type AbortObserver interface {
	// Aborted returns the error reply, to which it may add.
	Aborted(reply string) string
}

// Program is a compiled script or a function of a library.
type Program struct {
	Name        string  // SHA1 of a script, or name of a function
	Description *string // nil if there is none
	Flags       Flags
	Library     *Library // nil for a script

	// Scheduling hints that the server maintains.
	LongRuns atomic.Int64  // consecutive runs that were too long for an event loop
	Reach    atomic.Uint32 // a locks.Reach

	code   executable
	shared atomic.Pointer[Shared]
}

// executable is what a Program needs from the interpreter.
type executable interface {
	run(name string, h Host, keys, args [][]byte, w *resp.Writer)
	calls() (calls []luaflow.Call, ok bool)
}

// Run runs the program and appends exactly one reply to w. It copies keys and
// args before its first call of h, and writes to w only after the last.
//
// Scripts may run concurrently. The functions of one Library must not.
func (p *Program) Run(h Host, keys, args [][]byte, w *resp.Writer) {
	p.code.run(p.Name, h, keys, args, w)
}

// Calls lists the commands that the program can call. For a function, they are those of its whole library. ok is false
// if that cannot be told from the code.
func (p *Program) Calls() (calls []luaflow.Call, ok bool) { return p.code.calls() }

// replyError is an error whose text is a complete error reply.
type replyError string

func (e replyError) Error() string { return string(e) }
