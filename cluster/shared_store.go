package cluster

import (
	"errors"
	"slices"
	"time"

	"clusternode/internal/sharedstate"
)

// sharedStore holds the states that a node has. Its file is written apart from nodes.conf, so that a large state
// delays neither votes nor heartbeats.
type sharedStore struct {
	current sharedstate.Held   // the newest committed one
	staged  []sharedstate.Held // proposed for later versions; a voter's acknowledgement rests on them
	recent  []recentState      // only in memory, for other nodes to fetch or to use as the base of a patch

	saved, writing []sharedstate.Held
	busy, dirty    bool // a write is under way; another one is due
	retryAt        time.Duration
	failure        string
}

type recentState struct {
	state *sharedstate.State
	at    time.Duration
}

const (
	// maxStaged bounds the proposals that are kept besides those in the Raft log.
	maxStaged = 4
	maxRecent = 32
	recentFor = 30 * time.Second
	// retrySharedSave is the pause after a failed write.
	retrySharedSave = time.Second
)

// list is the content of the file.
func (s *sharedStore) list() []sharedstate.Held {
	if s.current.Version == 0 {
		return slices.Clone(s.staged)
	}
	return append([]sharedstate.Held{s.current}, s.staged...)
}

func (s *sharedStore) find(sum sharedstate.Sum) (*sharedstate.State, bool) {
	if s.current.State.Sum() == sum {
		return s.current.State, true
	}
	for _, r := range s.recent {
		if r.state.Sum() == sum {
			return r.state, true
		}
	}
	return sharedstate.Find(s.staged, sum)
}

// durable reports whether a state is on the disk, and stays there.
func (s *sharedStore) durable(sum sharedstate.Sum) bool {
	has := func(list []sharedstate.Held) bool {
		_, ok := sharedstate.Find(list, sum)
		return ok
	}
	return has(s.saved) && (!s.busy || has(s.writing)) && has(s.list())
}

func (sh *sharing) remember(state *sharedstate.State) {
	s := &sh.store
	s.recent = slices.DeleteFunc(s.recent, func(r recentState) bool { return r.state.Sum() == state.Sum() })
	if len(s.recent) == maxRecent {
		s.recent = slices.Delete(s.recent, 0, 1)
	}
	s.recent = append(s.recent, recentState{state, sh.now})
}

func (sh *sharing) forgetRecent() {
	s := &sh.store
	s.recent = slices.DeleteFunc(s.recent, func(r recentState) bool { return sh.now-r.at > recentFor })
}

// takeCommitted makes the document's state the current one, or fetches it.
func (sh *sharing) takeCommitted() {
	s, ref := &sh.store, sh.sharedRef()
	if s.current.Version == ref.version && s.current.State.Sum() == ref.sum {
		sh.fetches[forDocument] = fetch{}
		return
	}
	if state, ok := sh.obtain(forDocument, ref.sum, ref.version, ""); ok {
		sh.setCurrent(state, ref.version)
	}
}

// setCurrent takes a committed state. Earlier proposals are then lost or superseded.
func (sh *sharing) setCurrent(state *sharedstate.State, version uint64) {
	s := &sh.store
	old := s.current
	sh.remember(old.State)
	if requiredFor(old.State) != requiredFor(state) { // the format of nodes.conf may change
		sh.out.Rewrite = true
		sh.save(true)
	}
	s.current, s.dirty = sharedstate.Held{State: state, Version: version, Committed: true}, true
	s.staged = slices.DeleteFunc(s.staged, func(h sharedstate.Held) bool { return h.Version <= version })
	if old.Version > version && sh.doc.active() { // nodes.conf was older than the file
		sh.stageState(old.State, old.Version)
	}
}

// stageState adds a proposed state to the file, and reports whether it is durable.
func (sh *sharing) stageState(state *sharedstate.State, version uint64) bool {
	s := &sh.store
	same := func(h sharedstate.Held) bool { return h.State.Sum() == state.Sum() && h.Version == version }
	if same(s.current) || slices.ContainsFunc(s.staged, same) {
		return s.durable(state.Sum())
	}
	if len(s.staged) >= maxStaged {
		logged := sh.voters.loggedDocuments()
		unused := slices.IndexFunc(s.staged, func(h sharedstate.Held) bool {
			return !slices.ContainsFunc(logged, func(d document) bool { return d.shared.sum == h.State.Sum() })
		})
		if unused >= 0 {
			s.staged = slices.Delete(s.staged, unused, unused+1)
		}
	}
	s.staged, s.dirty = append(s.staged, sharedstate.Held{State: state, Version: version}), true
	return s.durable(state.Sum())
}

// nextSharedFile implements Machine.NextSharedFile.
func (sh *sharing) nextSharedFile() (list []sharedstate.Held, due bool) {
	s := &sh.store
	if !s.dirty || s.busy || sh.now < s.retryAt {
		return nil, false
	}
	s.writing, s.busy, s.dirty = s.list(), true, false
	return s.writing, true
}

// sharedFileSaved implements Machine.SharedFileSaved.
func (sh *sharing) sharedFileSaved(err error) {
	s := &sh.store
	before := s.failure
	if s.saved, s.writing, s.busy, s.failure = s.writing, nil, false, ""; err != nil {
		s.saved, s.dirty, s.retryAt, s.failure = nil, true, sh.now+retrySharedSave, oneLine(err.Error())
	}
	switch {
	case before == "" && s.failure != "":
		sh.logf(LogWarning, "Could not save the shared state, retrying: %s", s.failure)
	case before != "" && s.failure == "":
		sh.logf(LogNotice, "The shared state was saved successfully after earlier failures")
	}
}

// LoadShared adds the file of the shared state to a parsed nodes.conf. What is corrupt in it is fetched again.
func (s *Saved) LoadShared(content []byte) error {
	list, err := sharedstate.ParseFile(content)
	if errors.Is(err, sharedstate.ErrNewer) {
		return err
	}
	s.voting.shared, s.voting.sharedCorrupt = list, err != nil
	return nil
}

func (sh *sharing) restore(saved *savedVoting) {
	s := &sh.store
	if sh.announceSharing(); saved.sharedCorrupt {
		sh.logf(LogWarning, "The file of the shared state is truncated or corrupt. Other nodes will supply what is missing.")
	}
	for _, h := range saved.shared {
		if s.dirty = true; h.Committed { // rewritten, because it may not have been synced
			s.current = h
		} else {
			s.staged = append(s.staged, h)
		}
	}
	// As a leader, this node could not supply the state, and nobody could acknowledge its log.
	for _, d := range sh.voters.loggedDocuments() {
		if _, ok := s.find(d.shared.sum); !ok && d.shared.version > max(sh.doc.shared.version, s.current.Version) {
			sh.logf(LogWarning, "The file of the shared state lacks a change that this voter has acknowledged")
			sh.voters.dropRaft()
			break
		}
	}
}
