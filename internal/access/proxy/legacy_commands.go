package proxy

import (
	"slices"

	keycmd "clusternode/internal/command/keys"
	"clusternode/internal/script"
	"clusternode/internal/script/store"
	"clusternode/resp"
)

// legacyRequest adapts a command or a transaction to a node of release 0.3.0, which neither checks the tags of cursors
// nor replicates scripts.
type legacyRequest struct {
	s        *session
	db       int
	supplied []*script.Program
}

// forLegacy returns the bytes to send to a legacy backend for complete commands.
func (s *session) forLegacy(raw []byte) []byte {
	var (
		parser  resp.Parser
		adapted []byte // replaces raw[:copied]
		copied  int
	)
	r := legacyRequest{s: s, db: s.db}
	for at := 0; at < len(raw); {
		args, n, err := parser.Next(raw[at:], nil, s.limits.Parser)
		if err != nil || n == 0 {
			break
		}
		if len(args) > 0 && r.adapt(args) {
			adapted = append(append(adapted, raw[copied:at]...), encode(args...)...)
			copied = at + n
		}
		at += n
	}
	if adapted == nil {
		return raw
	}
	return append(adapted, raw[copied:]...)
}

// adapt reports whether it has replaced some of the arguments.
func (r *legacyRequest) adapt(args [][]byte) bool {
	s := r.s
	spec, problem := s.resolve(args)
	if problem != "" || !s.authenticated {
		return false
	}
	r.db = spec.DBAfter(s.p.o.Env, args, r.db)
	switch c := (call{spec: spec, args: args}); spec.FullName() {
	case "scan":
		if s.pinned(r.db) && keycmd.TaggedScanCursor(args[1], r.db) {
			args[1] = []byte("0")
			return true
		}
	case "hscan", "sscan", "zscan":
		if keycmd.TaggedValueCursor(args[2]) {
			args[2] = []byte("0")
			return true
		}
	case "evalsha":
		return r.supply(c, "eval")
	case "evalsha_ro":
		return r.supply(c, "eval_ro")
	case "eval", "eval_ro", "script|load", "script|flush":
		r.replicate(c)
	}
	return false
}

// supply turns the request's first EVALSHA of a script into EVAL, if the user may run both.
func (r *legacyRequest) supply(c call, name string) bool {
	o, login := &r.s.p.o, r.s.login
	program, eval := o.Scripts.Cache().BySHA(c.args[1]), o.Env.Table.Lookup([]byte(name))
	renamed := eval == nil || eval.FullName() != name
	if renamed || !program.IsShared() || slices.Contains(r.supplied, program) {
		return false
	}
	body, cached := o.Scripts.Cache().Body(c.args[1])
	args := slices.Concat([][]byte{[]byte(name), []byte(body)}, c.args[2:])
	if !cached || !login.Permits(c.spec, c.args, r.db) || !login.Permits(eval, args, r.db) {
		return false
	}
	r.supplied = append(r.supplied, program)
	copy(c.args, args)
	return true
}

// replicate shares or flushes scripts on the newer nodes, in place of the owner.
func (r *legacyRequest) replicate(c call) {
	var needs store.Needs
	scripts := r.s.p.o.Scripts
	if needs.Add(scripts, c.spec, c.args); (needs.Wait || needs.New) && r.s.login.Permits(c.spec, c.args, r.db) {
		r.s.offload(func() { scripts.Apply(c.spec, c.args) })
	}
}
