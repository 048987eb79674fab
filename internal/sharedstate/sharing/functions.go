package sharing

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/internal/script"
	"clusternode/internal/script/store"
	"clusternode/internal/sharedstate"
)

// Hold is a reason why a primary may not change its libraries now. It completes "waiting for".
type Hold string

const (
	Free        Hold = ""
	HoldLoading Hold = "its data to be loaded"
	HoldRole    Hold = "its promotion to finish"
	HoldVoters  Hold = "a majority of the voters to respond"
	HoldPause   Hold = "the end of a write pause"
)

// FunctionsHost is what Functions needs from the server.
type FunctionsHost interface {
	// Hold says why the node may not write to its replication stream. The answer stays valid during Gate.
	Hold() Hold
	// Gate runs f under the gate, and appends its effects to the replication stream.
	Gate(f func(e *core.Effects))
	// Go runs f on a goroutine that the node waits for when it stops.
	Go(f func())
	// Wrote makes WAIT count everything in the stream as written by the client of x.
	Wrote(x *core.Ctx)
}

const (
	// applyPatience bounds how long the other parts wait for the libraries, which may wait for a script or a failover.
	applyPatience = 500 * time.Millisecond
	// installPatience is the same for a command.
	installPatience = 3 * time.Second
	holdPoll        = 5 * time.Millisecond
)

// Functions is the Part for function libraries. They belong to the dataset, so only a primary installs them, and its
// replicas and AOF get them from the replication stream. functions_commands.go has the commands.
type Functions struct {
	service   *Service
	libraries *store.Libraries
	host      FunctionsHost
	removed   removals                        // by library name
	seen      *sharedstate.State              // owned by Apply
	compiled  atomic.Pointer[script.Registry] // the last result of registryOf

	// known is the last registry that equaled a shared state which this node had. Owned by reconcile.
	known *script.Registry

	mu       sync.Mutex
	done     chan struct{} // closed when reconcile ends; nil unless it runs
	again    bool          // something has changed during its current step
	overdue  bool          // await has given up, so a problem may be reported
	waitsFor Hold
}

// NewFunctions adds the part that keeps a primary's libraries up to date.
func NewFunctions(service *Service, libraries *store.Libraries, host FunctionsHost) *Functions {
	f := &Functions{service: service, libraries: libraries, host: host}
	f.compiled.Store(new(script.Registry))
	service.Add(FunctionsSwitch, f)
	return f
}

// Apply implements Part.
func (f *Functions) Apply(s cluster.Shared) (problems []string) {
	changed := false
	for _, c := range sharedstate.Diff(f.seen, s.State) {
		if changed = changed || c.Kind == sharedstate.Library; c.Kind == sharedstate.Library && c.Delete {
			f.removed.add(c.Name)
		}
	}
	if f.seen = s.State; !inEffect(s, FunctionsSwitch) {
		f.compiled.Store(new(script.Registry))
		return nil
	}
	patience := applyPatience
	if f.host.Hold() == HoldPause || f.hold() != Free && !changed { // waiting would only delay the other parts
		patience = holdPoll
	}
	if hold := f.await(patience); hold != Free && hold != HoldLoading {
		return []string{"the shared function libraries, because it is waiting for " + string(hold)}
	}
	var broken []string
	for _, l := range f.libraries.Load().Libraries() {
		if l.Loaded == nil {
			broken = append(broken, l.Name)
		}
	}
	if len(broken) > 0 {
		problems = append(problems, "the shared function libraries "+quoteAll(broken)+": they cannot be loaded. See the log")
	}
	return problems
}

func (f *Functions) hold() Hold {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.waitsFor
}

func (f *Functions) setHold(hold Hold) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.waitsFor = hold
}

// await makes the node install the libraries of its view if it has to, and says why that is not finished in time.
func (f *Functions) await(patience time.Duration) Hold {
	f.mu.Lock()
	if f.again = true; f.done == nil {
		f.done = make(chan struct{})
		f.host.Go(f.reconcile)
	}
	done := f.done
	f.mu.Unlock()
	select {
	case <-done:
		return Free
	case <-time.After(patience):
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.done != done {
		return Free
	}
	f.overdue = true
	return cmp.Or(f.waitsFor, "a running command to end, or the libraries to compile")
}

// reconcile repeats step until nothing is left to do.
func (f *Functions) reconcile() {
	for stopping := false; ; {
		f.mu.Lock()
		if stopping || !f.again && f.waitsFor == Free {
			close(f.done)
			if f.overdue { // otherwise the problem would stay until the next retry
				f.service.Reapply()
			}
			f.done, f.overdue = nil, false
			f.mu.Unlock()
			return
		}
		f.again = false
		f.mu.Unlock()
		hold := f.step()
		if f.setHold(hold); hold != Free {
			if !netx.Sleep(f.service.o.Stopping, holdPoll) {
				stopping = true
			}
		}
	}
}

// wantedState returns the state whose libraries this node must have, if it decides about its own libraries.
func (f *Functions) wantedState() (s *sharedstate.State, ok bool) {
	v := f.service.bus.View()
	shared := v.Shared()
	if !inEffect(shared, FunctionsSwitch) || !shared.Confirmed || v.IsReplica() {
		return nil, false
	}
	return shared.State, true
}

func (f *Functions) step() Hold {
	s, ok := f.wantedState()
	hold := f.host.Hold()
	if !ok {
		f.known = nil
		return Free
	} else if hold == HoldLoading || hold == HoldRole {
		return hold
	}
	have, want := f.libraries.Load(), f.registryOf(s)
	deleted, loaded := store.Difference(have, want)
	if len(deleted)+len(loaded) == 0 {
		f.known = have
		return Free
	} else if hold != Free {
		return hold
	}
	// Libraries from a primary may be newer than this node's state, and must not be rolled back.
	foreign := have != f.known
	if foreign {
		f.setHold(HoldVoters)
		if latest, err := f.service.read(time.Now().Add(patience)); err != nil || latest.State.Sum() != s.Sum() {
			return HoldVoters
		}
	}
	f.host.Gate(func(e *core.Effects) {
		if hold = f.host.Hold(); hold != Free {
			return
		}
		if _, ok := f.wantedState(); !ok || f.libraries.Load() != have {
			hold = HoldRole
			return
		}
		f.libraries.Install(want, e)
		f.known = want
	})
	if hold == Free && foreign && len(deleted) > 0 {
		names := make([]string, len(deleted))
		for i, l := range deleted {
			names[i] = l.Name
		}
		f.service.o.Log.Warning("Deleted or replaced the function libraries %s, which differed from the shared ones", quoteAll(names))
	}
	return hold
}

// registryOf returns the libraries of a state. It compiles only those that it has not seen.
func (f *Functions) registryOf(s *sharedstate.State) *script.Registry {
	var list []script.StoredLibrary
	found := map[string]bool{}
	for _, l := range slices.Concat(f.libraries.Load().Libraries(), f.compiled.Load().Libraries()) {
		if code, ok := s.Get(sharedstate.Library, l.Name); ok && !found[l.Name] && code == string(l.Code) {
			list, found[l.Name] = append(list, l), true
		}
	}
	for name, code := range s.All(sharedstate.Library) {
		if !found[name] {
			l := f.libraries.LoadStored([]byte(code))
			l.Name = name
			list = append(list, l)
		}
	}
	r := new(script.Registry).With(list...)
	f.compiled.Store(r)
	return r
}

// awaitLibraries returns nil once the node has the shared libraries, or needs none. Call it, without a lock, before slots
// are imported. An error is a complete reply. With wait false, it gives up almost at once.
func (f *Functions) awaitLibraries(wait bool) error {
	end := time.Now()
	if wait {
		end = end.Add(installPatience)
	}
	for {
		s := f.service.Shared()
		hold := Hold(s.WaitsFor)
		switch {
		case s.Version == 0 || s.Confirmed && s.Current && !inEffect(s, FunctionsSwitch):
			return nil
		case s.Confirmed && s.Current:
			if hold = f.await(min(max(time.Until(end), holdPoll), applyPatience)); hold == Free {
				return nil
			}
		}
		if time.Now().After(end) || hold == HoldPause {
			return errors.New("TRYAGAIN This node cannot import slots before it has the shared function libraries. It is waiting for " + string(hold))
		}
		time.Sleep(holdPoll)
	}
}

// LibraryCode returns the libraries that must be copied to a new shard: none while they are shared.
func (f *Functions) LibraryCode() [][]byte {
	if f.service.Covers(FunctionsSwitch) {
		return nil
	}
	return f.libraries.LibraryCode()
}

// Inventory implements Part.
func (f *Functions) Inventory() (entries []sharedstate.Change) {
	if f.host.Hold() == HoldLoading {
		return []sharedstate.Change{{Kind: notLoaded}}
	}
	if !inEffect(f.service.Shared(), FunctionsSwitch) {
		for _, l := range f.libraries.Load().Libraries() {
			entries = append(entries, sharedstate.Change{Kind: sharedstate.Library, Name: l.Name, Value: string(l.Code)})
		}
	}
	return entries
}

// Switch implements Part. Nodes without slots may lack libraries, but every library of every node must be kept.
func (f *Functions) Switch(on bool, current *sharedstate.State, nodes []cluster.Inventory) ([]sharedstate.Change, error) {
	changes := deleteAll(current, sharedstate.Library)
	if !on {
		return changes, nil
	}
	for _, n := range nodes {
		if n.State.Len(notLoaded) > 0 {
			return nil, errors.New("ERR The libraries of node " + n.Name + " cannot be compared before it has loaded its data")
		}
	}
	table, owners := f.service.bus.View().Table, map[string]bool{}
	for _, owner := range table.Owned() {
		owners[table.Node(owner).ID] = true
	}
	var differences []string
	var libraries []sharedstate.Change
	for _, name := range namesIn(nodes, sharedstate.Library) {
		code, difference := agreed(nodes, sharedstate.Library, name, func(n cluster.Inventory) string {
			if owners[n.ID] {
				return "is missing"
			}
			return ""
		})
		if difference != "" {
			differences = append(differences, difference)
		}
		libraries = append(libraries, sharedstate.Change{Kind: sharedstate.Library, Name: name, Value: code})
	}
	if len(differences) > 0 {
		return nil, errors.New("ERR The nodes have different function libraries. Make them equal with FUNCTION LOAD or FUNCTION DELETE first: " + listOf(differences, maxListed, "; "))
	}
	s, err := new(sharedstate.State).With(libraries...)
	if err != nil {
		return nil, errors.New("ERR " + err.Error())
	}
	return append(changes, libraries...), f.checkLibraries(s)
}

// Check implements Part.
func (f *Functions) Check(s *sharedstate.State) error {
	if !IsOn(s, FunctionsSwitch) && s.Len(sharedstate.Library) > 0 {
		return errors.New("ERR The state has function libraries, but " + FunctionsSwitch + " is not set")
	}
	return f.checkLibraries(s)
}

// checkLibraries returns an error unless FUNCTION LOAD would accept all libraries of a state.
func (f *Functions) checkLibraries(s *sharedstate.State) error {
	var list []script.StoredLibrary
	for name, code := range s.All(sharedstate.Library) {
		l, err := f.libraries.Compile([]byte(code))
		if err == nil && l.Name != name {
			err = errors.New("its code names library " + quote(l.Name))
		}
		if err != nil {
			return errors.New("ERR Library " + quote(name) + " cannot be shared: " + strings.TrimPrefix(err.Error(), "ERR "))
		}
		list = append(list, l)
	}
	return new(script.Registry).Conflict(list, false)
}
