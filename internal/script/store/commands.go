package store

import (
	"errors"
	"slices"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/glob"
	"clusternode/internal/script"
	"clusternode/rdb"
	"clusternode/resp"
)

// cacheCommands are the handlers of SCRIPT.
type cacheCommands struct{ *Tenants }

// Handlers returns the subcommands that manage the script cache and the function libraries.
// guard wraps those that change libraries, and may refuse them. They run under the gate.
func Handlers(scripts *Tenants, s *Libraries, guard func(core.Handler) core.Handler) map[string]core.Handler {
	cache := cacheCommands{scripts}
	reading := func(handle func(*core.Ctx, *script.Registry)) core.Handler {
		return func(x *core.Ctx) {
			if x.C.Has(core.ClientTenant) {
				handle(x, scripts.Of(x.C).Functions())
			} else {
				handle(x, s.Load())
			}
		}
	}
	return map[string]core.Handler{
		"script|debug":     handleScriptDebug,
		"script|exists":    cache.handleScriptExists,
		"script|flush":     cache.handleScriptFlush,
		"script|load":      cache.handleScriptLoad,
		"script|show":      cache.handleScriptShow,
		"function|delete":  guard(s.handleFunctionDelete),
		"function|dump":    reading(handleFunctionDump),
		"function|flush":   guard(s.handleFunctionFlush),
		"function|list":    reading(handleFunctionList),
		"function|load":    guard(s.handleFunctionLoad),
		"function|restore": guard(s.handleFunctionRestore),
	}
}

func isOption(arg []byte, name string) bool {
	return len(arg) == len(name) && strings.EqualFold(string(arg), name)
}

// isFlushMode reports whether options are [ASYNC|SYNC]. The modes are equivalent here, because
// the garbage collector frees the memory.
func isFlushMode(options [][]byte) bool {
	return len(options) == 0 || len(options) == 1 && (isOption(options[0], "async") || isOption(options[0], "sync"))
}

func handleScriptDebug(x *core.Ctx) {
	switch mode := x.Args[2]; {
	case x.C.Has(core.ClientInExec):
		x.W.Error("ERR SCRIPT DEBUG must be called outside a pipeline")
	case isOption(mode, "no"):
		x.W.OK()
	case isOption(mode, "yes"), isOption(mode, "sync"):
		x.W.Error("ERR The Lua debugger is not supported. Use redis.log or MONITOR to trace a script.")
	default:
		x.W.Error("ERR Use SCRIPT DEBUG YES/SYNC/NO")
	}
}

func (s cacheCommands) handleScriptExists(x *core.Ctx) {
	x.W.Array(len(x.Args) - 2)
	for _, sha := range x.Args[2:] {
		if s.Replicator(x.C).cache.BySHA(sha) != nil {
			x.W.Int(1)
		} else {
			x.W.Int(0)
		}
	}
}

func (s cacheCommands) handleScriptFlush(x *core.Ctx) {
	if !isFlushMode(x.Args[2:]) {
		x.W.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option")
		return
	}
	s.Replicator(x.C).cache.Flush()
	if x.C.Has(core.ClientProxied) {
		s.Replicator(x.C).Flush()
	}
	x.W.OK()
}

func (s cacheCommands) handleScriptLoad(x *core.Ctx) {
	p, err := s.Replicator(x.C).cache.Load(x.Args[2], true)
	if err != nil {
		x.W.Error(err.Error())
		return
	}
	if x.C.Has(core.ClientProxied) {
		s.Replicator(x.C).Share(p, true)
	}
	x.W.BulkString(p.Name)
}

func (s cacheCommands) handleScriptShow(x *core.Ctx) {
	if body, ok := s.Replicator(x.C).cache.Body(x.Args[2]); ok {
		x.W.BulkString(body)
	} else {
		x.W.Error("NOSCRIPT No matching script.")
	}
}

// changeFunctions installs a registry. Counting the change replicates the command verbatim.
func (s *Libraries) changeFunctions(x *core.Ctx, next *script.Registry) {
	s.Store(next)
	x.Dirty(1)
}

// addLibraries installs base with more libraries, or changes nothing and returns an error reply.
//
// Commands from the primary or the AOF always succeed and always replace. An AOF that was
// rewritten by a version without scripting can load one library several times.
func (s *Libraries) addLibraries(x *core.Ctx, base *script.Registry, sources [][]byte, replace bool) (added []script.StoredLibrary, err error) {
	if x.C.Has(core.ClientPrimary) {
		for _, code := range sources {
			added = append(added, s.LoadStored(code))
		}
	} else {
		for _, code := range sources {
			l, err := s.loadLibrary(code, functionLoadTimeout)
			if err != nil {
				return nil, err
			}
			added = append(added, l)
		}
		if err := base.Conflict(added, replace); err != nil {
			return nil, err
		}
	}
	s.changeFunctions(x, base.With(added...))
	return added, nil
}

// parseLoad reads FUNCTION LOAD [REPLACE] code. An error is a complete error reply.
func parseLoad(args [][]byte) (Change, error) {
	last := len(args) - 1
	for _, option := range args[2:last] {
		if !isOption(option, "replace") {
			return Change{}, errors.New("ERR Unknown option given: " + resp.Quoted(option))
		}
	}
	return Change{Sources: args[last:], Replace: last > 2, load: true}, nil
}

func (s *Libraries) handleFunctionLoad(x *core.Ctx) {
	c, err := parseLoad(x.Args)
	base, replace := s.Load(), c.Replace || x.C.Has(core.ClientPrimary)
	if err == nil && !replace {
		err = c.exists(base)
	}
	var added []script.StoredLibrary
	if err == nil {
		added, err = s.addLibraries(x, base, c.Sources, replace)
	}
	if err != nil {
		x.W.Error(err.Error())
		return
	}
	x.W.BulkString(added[0].Name)
}

func (s *Libraries) handleFunctionDelete(x *core.Ctx) {
	r, name := s.Load(), string(x.Args[2])
	if !r.Has(name) {
		x.W.Error(ErrNotFound.Error())
		return
	}
	s.changeFunctions(x, r.Without(name))
	x.W.OK()
}

// parseFlush reads FUNCTION FLUSH [ASYNC|SYNC].
func parseFlush(args [][]byte) (Change, error) {
	switch {
	case len(args) > 3:
		return Change{}, errors.New(resp.SubcommandSyntax(args[1], "function"))
	case !isFlushMode(args[2:]):
		return Change{}, errors.New("ERR FUNCTION FLUSH only supports SYNC|ASYNC option")
	}
	return Change{Flush: true}, nil
}

func (s *Libraries) handleFunctionFlush(x *core.Ctx) {
	if _, err := parseFlush(x.Args); err != nil {
		x.W.Error(err.Error())
		return
	}
	s.changeFunctions(x, noFunctions)
	x.W.OK()
}

func handleFunctionDump(x *core.Ctx, r *script.Registry) {
	o := rdb.Options{Compress: !x.Env.Settings.RawStrings.Load(), Old: x.Env.Settings.OldPayloads.Load()}
	x.W.Bulk(rdb.AppendFunctions(nil, r.Code(), o))
}

// parseRestore reads FUNCTION RESTORE payload [FLUSH|APPEND|REPLACE].
func parseRestore(x *core.Ctx) (c Change, err error) {
	switch {
	case len(x.Args) > 4:
		return c, errors.New(resp.SubcommandSyntax(x.Args[1], "function"))
	case len(x.Args) == 3, isOption(x.Args[3], "append"):
	case isOption(x.Args[3], "replace"):
		c.Replace = true
	case isOption(x.Args[3], "flush"):
		c.Flush = true
	default:
		return c, errtext.Wording("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.")
	}
	if c.Sources, err = rdb.ReadFunctions(x.Args[2], x.Env.Debug.AnySum.Load()); err != nil {
		return c, errors.New(functionPayloadError(err))
	}
	return c, nil
}

func (s *Libraries) handleFunctionRestore(x *core.Ctx) {
	c, err := parseRestore(x)
	base := s.Load()
	if c.Flush {
		base = noFunctions
	}
	if err == nil {
		_, err = s.addLibraries(x, base, c.Sources, c.Replace)
	}
	if err != nil {
		x.W.Error(err.Error())
		return
	}
	if x.Propagates() && rdb.PayloadVersion(x.Args[2]) > rdb.Version { // not every replica reads that version
		args := slices.Clone(x.Args)
		args[2] = rdb.AppendFunctions(nil, c.Sources, rdb.Options{Old: x.Env.Settings.OldPayloads.Load()})
		x.Rewrite(args...)
	}
	x.W.OK()
}

// functionPayloadError is Redis' reply for an error of rdb.ReadFunctions.
func functionPayloadError(err error) string {
	switch {
	case errors.Is(err, rdb.ErrPayload):
		return "ERR DUMP payload version or checksum are wrong"
	case errors.Is(err, rdb.ErrPreReleaseFunction):
		return "ERR Pre-GA function format not supported"
	case errors.Is(err, rdb.ErrNotFunction):
		return "ERR given type is not a function"
	}
	return "ERR Failed loading library payload"
}

// handleFunctionList is FUNCTION LIST [LIBRARYNAME pattern] [WITHCODE].
func handleFunctionList(x *core.Ctx, r *script.Registry) {
	var pattern []byte
	withCode, filtered := false, false
	for i := 2; i < len(x.Args); i++ {
		switch option := x.Args[i]; {
		case !withCode && isOption(option, "withcode"):
			withCode = true
		case !filtered && isOption(option, "libraryname"):
			if i++; i == len(x.Args) {
				x.W.Error("ERR library name argument was not given")
				return
			}
			pattern, filtered = x.Args[i], true
		default:
			x.W.Error("ERR Unknown argument " + resp.Quoted(option))
			return
		}
	}
	var matches []script.StoredLibrary
	for _, l := range r.Libraries() {
		if !filtered || glob.MatchFold(pattern, []byte(l.Name)) {
			matches = append(matches, l)
		}
	}
	x.W.Array(len(matches))
	for _, l := range matches {
		writeLibraryInfo(x.W, l, withCode)
	}
}

func writeLibraryInfo(w *resp.Writer, l script.StoredLibrary, withCode bool) {
	if withCode {
		w.Map(4)
	} else {
		w.Map(3)
	}
	w.BulkString("library_name")
	w.BulkString(l.Name)
	w.BulkString("engine")
	w.BulkString("LUA")
	w.BulkString("functions")
	w.Array(len(l.Functions()))
	for _, f := range l.Functions() {
		writeFunctionInfo(w, f)
	}
	if withCode {
		w.BulkString("library_code")
		w.Bulk(l.Code)
	}
}

func writeFunctionInfo(w *resp.Writer, f *script.Program) {
	w.Map(3)
	w.BulkString("name")
	w.BulkString(f.Name)
	w.BulkString("description")
	if f.Description != nil {
		w.BulkString(*f.Description)
	} else {
		w.Null()
	}
	w.BulkString("flags")
	flags := f.Flags.Names()
	w.Set(len(flags))
	for _, name := range flags {
		w.SimpleString(name)
	}
}
