package json

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/json/document"
	"clusternode/internal/tenant"
	"clusternode/object"
)

// mode says how much work a command may do.
type mode int

const (
	// limited is the mode of a client's command.
	limited mode = iota
	// unlimited is the mode of a command that a primary has accepted, or that is in the AOF.
	unlimited
	// trial finds out whether a command is short. It has no effect.
	trial
)

// The limits of a client's command. Work is in the units of document.Doc.Budget. docs/develop/json.md lists them.
const (
	baseWork     = 5_000_000
	workPerByte  = 8    // of the documents
	workPerInput = 64   // for each byte of a value, each time that it is parsed or stored
	workPerEdit  = 1000 // for each match that is changed

	baseMatches = 1_000_000 // plus half the bytes of the document, which is enough for all its values

	bytesPerMatch = 128 // while the list of matches grows

	baseReply    = 256 << 20 // bytes
	replyPerByte = 8         // of the documents
	maxCopies    = 256 << 20 // bytes that a value adds by being stored at several matches

	errTooExpensive = "ERR the JSON command exceeds the limit on its work or on the size of its result; use a more specific path"
)

// The limits of a trial, which take well below a millisecond.
const (
	trialWork  = 10_000
	trialReply = 64 << 10
	smallInput = 4096 // bytes of a document and of the arguments that need no trial
)

func (r *call) setLimits() {
	switch r.mode {
	case limited:
		r.main.Budget, r.finder.MaxMatches, r.replyRoom = baseWork, baseMatches, baseReply
	case unlimited:
		r.main.Budget, r.finder.MaxMatches, r.replyRoom = math.MaxInt64, math.MaxInt, math.MaxInt
	case trial:
		r.main.Budget, r.finder.MaxMatches, r.replyRoom = trialWork, trialWork, trialReply
	}
}

// grantFor raises the limits in proportion to a document that was opened.
func (r *call) grantFor(d *document.Doc) {
	if r.mode == limited {
		size := d.Size()
		d.Budget += workPerByte * int64(size)
		r.finder.MaxMatches = baseMatches + size/2
		if size >= tenant.SmallWork && r.c.C.Has(core.ClientTenant) {
			room := r.c.Env.Tenants.Find(r.c.C.Tenant()).Room(int64(r.finder.MaxMatches) * bytesPerMatch)
			r.finder.MaxMatches = int(max(room, tenant.SmallWork) / bytesPerMatch)
		}
		r.replyRoom += replyPerByte * size
	}
}

// grant raises the budget for n bytes of input.
func (r *call) grant(n int) {
	if r.mode == limited {
		r.doc.Budget += workPerInput * int64(n)
	}
}

// grantEdits raises the budget for storing a value of size bytes at n matches.
func (r *call) grantEdits(n, size int) {
	if r.mode != limited {
		r.doc.Spend(n * (size / 32))
		return
	}
	if (n-1)*size > maxCopies {
		panic(document.TooExpensive{})
	}
	if copies := int64((n - 1) * size); copies >= tenant.SmallWork && !r.c.Env.Tenants.Find(r.c.C.Tenant()).MayStore(0, copies) {
		panic(failure(tenant.ErrMemory))
	}
	r.doc.Budget += int64(n) * (workPerEdit + workPerInput*int64(size))
}

// spendReply counts n bytes of the reply.
func (r *call) spendReply(n int) {
	if r.replyRoom -= n; r.replyRoom < 0 {
		panic(document.TooExpensive{})
	}
}

// cost implements Spec.Cost. It tells only short commands from long ones.
func (def *definition) cost(c *core.Ctx) int64 {
	const short, long = 2_000, 10_000_000 // nanoseconds
	if def.isShort(c) || def.execute(c, trial) {
		return short
	}
	return long
}

// isShort reports whether a command is short without a trial.
func (def *definition) isShort(c *core.Ctx) bool {
	size := 0
	for _, arg := range c.Args {
		size += len(arg) + 8
	}
	switch {
	case def.path == 0 || size > smallInput:
		return false
	case def.path < len(c.Args) && !selectsOne(c.Args[def.path]):
		return false
	case def.name == "get" && len(c.Args) > 3: // several paths, or options
		return false
	case def.name == "arrpop" && len(c.Args) > 4: // the path follows an option
		return false
	case def.shallow:
		return true
	}
	k := &c.Keys[0]
	e := k.Part.Find(k.Hash, k.Bytes)
	return !e.Exists() || e.Encoding() == object.EncFlat && e.Len() <= smallInput
}

// selectsOne reports whether the text of a path shows that it has at most one match.
func selectsOne(path []byte) bool {
	for i, c := range path {
		if c == '*' || c == '?' || c == ',' || c == ':' || c == '.' && i > 0 && path[i-1] == '.' {
			return false
		}
	}
	return true
}
