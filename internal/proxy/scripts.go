package proxy

import (
	"bytes"
	"crypto/sha1"
	"encoding/hex"
	"slices"
	"unique"
)

// scripts are those that a client has sent. Libraries such as ioredis assume that a server knows them for as long as the
// connection lasts, but a new owner does not. They recover from NOSCRIPT, except in a transaction, whose other commands
// have run by then. So the proxy queues the first EVALSHA of such a script as EVAL.
type scripts struct {
	bodies map[string]bool
	bySHA  map[string]unique.Handle[string] // all clients share one copy of a script
	size   int
}

// Further scripts of a client are not kept.
const maxScripts, maxScriptBytes = 256, 1 << 20

func (s *session) noteScript(c call) {
	switch c.spec.FullName() {
	case "eval", "eval_ro":
		s.scripts.add(c.args[1])
	case "script|load":
		s.scripts.add(c.args[2])
	case "script|flush":
		s.scripts = scripts{}
	}
}

func (t *scripts) add(body []byte) {
	if t.bodies[string(body)] || len(t.bySHA) >= maxScripts || t.size+len(body) > maxScriptBytes {
		return
	}
	if t.bodies == nil {
		t.bodies, t.bySHA = map[string]bool{}, map[string]unique.Handle[string]{}
	}
	shared, sum := unique.Make(string(body)), sha1.Sum(body)
	t.bodies[shared.Value()], t.bySHA[hex.EncodeToString(sum[:])] = true, shared
	t.size += len(body)
}

// withScriptBody returns the bytes to queue for a command.
func (s *session) withScriptBody(c call) []byte {
	var name []byte
	switch c.spec.FullName() {
	case "evalsha":
		name = []byte("eval")
	case "evalsha_ro":
		name = []byte("eval_ro")
	default:
		return c.raw
	}
	body, known := s.scripts.bySHA[string(bytes.ToLower(c.args[1]))]
	spec := s.p.o.Env.Table.Lookup(name)
	if !known || slices.Contains(s.tx.scripts, body) || spec == nil || spec.FullName() != string(name) { // EVAL may be renamed
		return c.raw
	}
	args := slices.Concat([][]byte{name, []byte(body.Value())}, c.args[2:])
	if s.login.Denial(spec, args, true) != "" {
		return c.raw
	}
	s.tx.scripts = append(s.tx.scripts, body)
	return encode(args...)
}
