package sharing

import (
	"clusternode/internal/command/core"
	"clusternode/internal/script/store"
	"clusternode/internal/sharedstate"
	"clusternode/resp"
)

// concerns reports whether a client's FUNCTION LOAD, DELETE, FLUSH or RESTORE changes the shared libraries. It does not wait.
func (f *Functions) concerns(*core.Spec, [][]byte) bool { return f.service.Covers(FunctionsSwitch) }

// handle implements sharedCommands. It cannot fall back to the local handler, which needs the gate.
func (f *Functions) handle(x *core.Ctx, _ core.Handler) {
	if f.service.bus.View().IsReplica() { // even with replica-read-only no
		x.W.Error(resp.ErrReadOnly)
		return
	}
	var c store.Change
	var err error
	if x.Spec.Name == "delete" {
		err = f.delete(string(x.Args[2]))
	} else if c, err = f.libraries.Prepare(x); err == nil {
		err = f.change(c)
	}
	if err != nil {
		x.W.Error(err.Error())
		return
	}
	f.await(installPatience) // the change is committed, even if a pause delays it here
	f.host.Wrote(x)
	if x.Spec.Name == "load" {
		x.W.BulkString(c.Libraries()[0].Name)
	} else {
		x.W.OK()
	}
}

func (f *Functions) delete(name string) error {
	err := f.service.updateRepeatable(FunctionsSwitch, func(s *sharedstate.State) (changes []sharedstate.Change, missing bool, err error) {
		switch {
		case has(s, sharedstate.Library, name):
			return []sharedstate.Change{{Kind: sharedstate.Library, Name: name, Delete: true}}, false, nil
		case f.removed.has(name):
			return nil, false, nil
		}
		return nil, true, store.ErrNotFound
	})
	if err == nil {
		f.removed.forget(name)
	}
	return err
}

func (f *Functions) change(c store.Change) error {
	var flushed []sharedstate.Change
	err := f.service.updateShared(FunctionsSwitch, func(s *sharedstate.State) (changes []sharedstate.Change, err error) {
		if c.Flush {
			flushed = deleteAll(s, sharedstate.Library)
		}
		if err := c.Conflict(f.registryOf(s)); err != nil {
			return nil, err
		}
		changes = append(changes, flushed...)
		for _, l := range c.Libraries() {
			changes = append(changes, sharedstate.Change{Kind: sharedstate.Library, Name: l.Name, Value: string(l.Code)})
		}
		return changes, nil
	})
	for _, library := range flushed {
		f.removed.forget(library.Name)
	}
	return err
}
