package json

import (
	"bytes"
	"math"
	"sync"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/internal/datatype/json/dialect"
	"clusternode/internal/datatype/json/document"
	"clusternode/internal/datatype/json/jsonpath"
	"clusternode/resp"
)

// Errors that several commands reply.
const (
	errNoKey      = "ERR could not perform this operation on a key that doesn't exist"
	errNoPath     = "ERR Path does not exist"
	errNotAtRoot  = "ERR new objects must be created at the root"
	errSyntax     = "ERR syntax error"
	errNotInteger = "ERR value is not an integer or out of range"
	errTooDeep    = "ERR recursion limit exceeded"
)

// failure is the panic that ends a command with an error reply. It is empty if the error has been replied.
type failure string

// call is the state of one command.
type call struct {
	c    *core.Ctx
	args [][]byte
	w    *resp.Writer
	mode mode
	// replays means that another server has accepted the command, or that it is in the AOF.
	replays bool
	// replyRoom is how many bytes the reply may still take.
	replyRoom int

	main   document.Doc
	doc    *document.Doc // main, except in JSON.MSET
	body   datatype.Body // of the key that open has found
	path   jsonpath.Path
	finder jsonpath.Finder

	change  change
	effects [][][]byte // the commands to replicate instead of this one

	order   []int
	results []result
	text    []byte // buffer for JSON text
	bulk    bulkText
	discard resp.Writer // takes the reply of a trial
}

var calls = sync.Pool{New: func() any { return new(call) }}

func (def *definition) handle(c *core.Ctx) {
	m := limited
	if c.C.Has(core.ClientPrimary | core.ClientImports) {
		m = unlimited
	}
	def.execute(c, m)
}

// execute runs the command, and reports whether it stayed within its budget.
func (def *definition) execute(c *core.Ctx, m mode) (affordable bool) {
	r := calls.Get().(*call)
	r.c, r.args, r.w, r.mode, r.doc = c, c.Args, c.W, m, &r.main
	r.finder.Locate = def.flags&core.Write != 0
	r.setLimits()
	r.setDialect()
	if m == trial {
		r.discard = resp.Writer{Buf: r.discard.Buf[:0], Proto: c.W.Proto}
		r.w = &r.discard
	}
	start := len(r.w.Buf)
	defer func() {
		problem := ""
		switch p := recover().(type) {
		case nil:
		case failure:
			problem, affordable = string(p), true
		case document.TooExpensive:
			problem = errTooExpensive
		default:
			panic(p)
		}
		if problem != "" {
			r.w.Buf = r.w.Buf[:start]
			r.w.Error(problem)
		}
		r.release()
	}()
	def.run(r)
	return true
}

func (r *call) setDialect() {
	unmarked := dialect.Client
	if r.c.C.Has(core.ClientPrimary | core.ClientImports) {
		unmarked = dialect.Original
	}
	r.main.Dialect = dialect.Of(r.args[0], unmarked)
	r.main.Unportable = false
	r.replays = r.main.Dialect != dialect.Client
}

func (r *call) likeRedis() bool  { return r.doc.Dialect.LikeRedis() }
func (r *call) likeValkey() bool { return r.doc.Dialect == dialect.Valkey }

func (r *call) release() {
	r.change, r.effects = change{at: r.change.at[:0]}, nil
	if cap(r.change.at) > 1024 {
		r.change.at = nil
	}
	r.main.Recycle()
	r.finder.Trim()
	if cap(r.results) > 1024 || cap(r.order) > 1024 || cap(r.text) > 128<<10 {
		r.results, r.order, r.text = nil, nil, nil
	}
	r.c, r.args, r.w, r.doc, r.body = nil, nil, nil, nil, datatype.Body{}
	calls.Put(r)
}

// atMost checks the number of arguments, including the command's name.
func (r *call) atMost(n int) {
	if len(r.args) > n {
		r.wrongArity()
	}
}

// ignoresAfter is atMost for a command whose extra arguments Redis ignores, and so replicates.
func (r *call) ignoresAfter(n int) {
	if len(r.args) > n && r.doc.Dialect == dialect.Redis {
		r.args, r.doc.Unportable = r.args[:n], true
	}
	r.atMost(n)
}

func (r *call) wrongArity() {
	panic(failure("ERR wrong number of arguments for '" + r.c.Spec.FullName() + "' command"))
}

// integer returns an argument, or a default if there are fewer arguments.
func (r *call) integer(i, otherwise int) int {
	if i >= len(r.args) {
		return otherwise
	}
	n, ok := resp.ParseInt(r.args[i])
	if !ok {
		panic(failure(errNotInteger))
	}
	return int(max(min(n, math.MaxInt/2), math.MinInt/2)) // leaves room to add a length
}

func isWord(arg []byte, word string) bool {
	return len(arg) == len(word) && bytes.EqualFold(arg, []byte(word))
}

// parse returns a JSON argument and its depth.
func (r *call) parse(text []byte, round *document.Precision) (document.Value, int) {
	r.grant(len(text))
	v, depth, err := r.doc.Parse(text, round)
	if err != nil {
		panic(failure("ERR " + err.Error()))
	}
	return v, depth
}

var legacyRoot = []byte(".")

// pathAt parses the argument at i, or the default path if there are fewer arguments.
func (r *call) pathAt(i int) {
	if i < len(r.args) {
		r.setPath(r.args[i])
	} else {
		r.setPath(legacyRoot)
	}
}

func (r *call) setPath(text []byte) {
	if err := r.path.Parse(r.doc, text); r.likeValkey() && (err != nil || !r.path.IsSimple()) {
		panic(failure(dialect.ErrValkey))
	} else if err != nil {
		panic(failure("ERR " + err.Error()))
	}
}

func (r *call) find() []jsonpath.Match { return r.finder.Find(r.doc, &r.path) }

// peek returns the document of a key without any effect, such as expiring the key.
func peek(k *core.Key) (v datatype.Value, exists bool) {
	e := k.Part.Find(k.Hash, k.Bytes)
	if !e.Exists() || e.Registered() != Type {
		return v, false
	}
	return datatype.ValueOf(k.Part.Space(), e.Encoding(), e.Value()), true
}

// lookup opens the document of a key. ok is false if the key has another type, which has been replied.
func (r *call) lookup(k *core.Key) (exists, ok bool) {
	var v datatype.Value
	switch {
	case r.mode == trial:
		v, exists = peek(k)
		ok = true
	case !r.finder.Locate:
		v, exists, ok = r.c.ReadValue(k, Type)
	default:
		if r.body, exists, ok = r.c.OpenValue(k, Type); exists && ok {
			v = datatype.Value{Space: r.body.Space(), Enc: r.body.Encoding(), Body: r.body.Value()}
		}
	}
	if exists && ok {
		r.doc.Open(v)
		r.grantFor(r.doc)
	}
	return exists, ok
}

// open opens the document of the command's key, and reports whether it exists.
func (r *call) open() bool {
	exists, ok := r.lookup(&r.c.Keys[0])
	if !ok {
		panic(failure(""))
	}
	return exists
}

func (r *call) mustOpen() {
	if !r.open() {
		panic(failure(errNoKey))
	}
}

// save commits the changes to the document that open has found. Its Values become invalid.
func (r *call) save(event string) {
	if r.doc.Unportable {
		r.describe(&r.c.Keys[0])
	}
	if r.mode == trial {
		return
	}
	if r.doc.Save(r.body) != nil {
		panic(failure(resp.ErrOOM))
	}
	r.propagate()
	r.changed(&r.c.Keys[0], event)
}

func (r *call) changed(k *core.Key, event string) {
	r.c.Changed(k)
	r.c.Notify(core.NotifyModule, event, k)
}
