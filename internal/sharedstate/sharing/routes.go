package sharing

import (
	"errors"
	"strings"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/sharedstate"
	"clusternode/resp"
)

// sharedCommands is a part whose commands may change the shared state.
type sharedCommands interface {
	concerns(spec *core.Spec, args [][]byte) bool
	// handle runs a call that concerns the shared state, like a handler that Blocks. local is the command's own handler.
	handle(x *core.Ctx, local core.Handler)
}

type route struct {
	part   sharedCommands // nil if every call changes the shared state
	shared *core.Spec
}

// Routes tells which calls of ACL, FUNCTION and the FT commands change the shared state. The nil Routes knows none.
type Routes map[*core.Spec]route

// NewRoutes also changes handlers of the table, which must not be in use yet: the local ones refuse what is shared, and
// an import of slots waits for the libraries.
func NewRoutes(table *core.Table, users *Users, functions *Functions) Routes {
	r := Routes{}
	for _, spec := range table.Specs() {
		switch spec.FullName() {
		case "acl|setuser", "acl|deluser":
			r.add(spec, users)
		case "function|load", "function|delete", "function|flush", "function|restore":
			r.add(spec, functions)
		case "cluster|syncslots":
			awaitLibraries(spec, functions, 2, "establish")
		case "cluster|setslot":
			awaitLibraries(spec, functions, 3, "importing")
		}
	}
	return r
}

func (r Routes) add(spec *core.Spec, part sharedCommands) {
	shared, local := *spec, spec.Handler
	shared.Lock, shared.Blocks = core.LockKeys, true
	shared.Handler = func(x *core.Ctx) { part.handle(x, local) }
	r[spec] = route{part, &shared}
	spec.Handler = func(x *core.Ctx) {
		switch {
		case r.Shared(x.C, spec, x.Args) == nil:
			local(x)
		case x.C.Has(core.ClientInExec): // it was queued before sharing began
			x.W.Error(resp.ErrNotInMulti)
		default:
			x.W.Error("TRYAGAIN Sharing has just been turned on. Repeat the command")
		}
	}
}

// Shared returns the spec to run instead if a call changes the shared state, or nil. That spec blocks and takes no lock,
// so it cannot be part of a transaction. Commands from the primary and the AOF stay local.
func (r Routes) Shared(c *core.Client, spec *core.Spec, args [][]byte) *core.Spec {
	if to, ok := r[spec]; ok && !c.Has(core.ClientPrimary) && (to.part == nil || to.part.concerns(spec, args)) {
		return to.shared
	}
	return nil
}

// Variant returns the spec that Shared may return for a command, or nil.
func (r Routes) Variant(spec *core.Spec) *core.Spec { return r[spec].shared }

// awaitLibraries delays the calls that have word as the argument at an index.
func awaitLibraries(spec *core.Spec, functions *Functions, index int, word string) {
	next := spec.Handler
	spec.Handler = func(x *core.Ctx) {
		if !x.C.Has(core.ClientPrimary) && strings.EqualFold(string(x.Args[index]), word) {
			if err := functions.awaitLibraries(!x.C.Has(core.ClientInExec)); err != nil {
				x.W.Error(err.Error())
				return
			}
		}
		next(x)
	}
}

// errNotShared ends a command that was routed to the cluster while a switch was being decided or turned off.
var errNotShared = errors.New("TRYAGAIN Sharing turned out to be off, and nothing was changed. Repeat the command")

// inEffect reports whether a switch is on. Without a version, the state is left over from a cluster that the node has left.
func inEffect(s cluster.Shared, name string) bool { return s.Version != 0 && IsOn(s.State, name) }

// updateShared is Update for a command that a switch covers.
func (s *Service) updateShared(name string, edit func(*sharedstate.State) ([]sharedstate.Change, error)) error {
	if on, err := s.Await(name); err != nil {
		return err
	} else if !on {
		return errNotShared
	}
	return s.Update(func(state *sharedstate.State) ([]sharedstate.Change, error) {
		if !IsOn(state, name) {
			return nil, errNotShared
		}
		return edit(state)
	})
}

// updateRepeatable is updateShared for an edit that consults removals. If it fails because something is missing, another
// node may have just removed that, so it runs once more after this node has applied the latest state.
func (s *Service) updateRepeatable(name string, edit func(*sharedstate.State) (changes []sharedstate.Change, missing bool, err error)) error {
	for first := true; ; first = false {
		again := false
		err := s.updateShared(name, func(state *sharedstate.State) ([]sharedstate.Change, error) {
			changes, missing, err := edit(state)
			if again = first && missing; again {
				return nil, nil
			}
			return changes, err
		})
		if err != nil || !again {
			return err
		}
	}
}
