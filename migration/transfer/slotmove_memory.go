package transfer

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/sys/chans"
)

// An atomic slot migration may still fail, so its target must not evict its own
// keys for it. When maxmemory is reached, by the import or by any other client,
// the import is aborted instead. Eviction resumes once its memory is free.
//
// The autopilot's migrations into a cache are the exception, because a cache is always full.

// importMemory lists the imports that may hold memory.
type importMemory struct {
	count atomic.Int32 // len(list)
	mu    sync.Mutex
	list  []*Import // guarded by mu; replaced on change, so readers may keep it
}

func (m *importMemory) add(imp *Import) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.list = append(slices.Clip(m.list), imp)
	m.count.Store(int32(len(m.list)))
}

func (m *importMemory) remove(imp *Import) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.list = slices.DeleteFunc(slices.Clone(m.list), func(o *Import) bool { return o == imp })
	m.count.Store(int32(len(m.list)))
}

func (m *importMemory) all() []*Import {
	if m.count.Load() == 0 {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.list
}

const (
	importTooLarge = "the slots do not fit into the target's maxmemory; raise it or migrate fewer slots"

	// importReleaseTimeout bounds how long an import that has ended suspends eviction.
	importReleaseTimeout = 5 * time.Second
)

// AbortImportsForMemory is called before keys are evicted. It reports whether
// imports hold memory, in which case nothing may be evicted.
func (s *Slots) AbortImportsForMemory() (found bool) {
	for _, imp := range s.imports.all() {
		if (imp.hasKeys.Load() || imp.conn.Buffering()) && !s.evictsFor(imp) {
			s.EndImport(imp, importTooLarge)
			found = true
		}
	}
	return found
}

// evictsFor reports whether an import is a running step of the autopilot, and this node a cache.
func (s *Slots) evictsFor(imp *Import) bool {
	a := s.node.View().Autopilot()
	return a.EvictsForStep && a.Step.Node == imp.m.source && a.Step.Slots.Has(firstSlot(&imp.m.slots)) && imp.ended.Load() == nil
}

// releaseImport frees what an import has left behind and resumes eviction.
func (s *Slots) releaseImport(imp *Import) {
	set, finishing := &imp.m.slots, imp.finishing.Load()
	s.forgetSizes(imp)
	if !finishing { // the slots were never claimed, so no replica can be elected for them
		s.host.ClearLostSlots(set)
	}
	for end := time.Now().Add(importReleaseTimeout); !chans.IsClosed(s.stopping) && time.Now().Before(end); time.Sleep(takePoll) {
		hidden := s.host.PublishedView().Hidden
		undeleted := finishing && hidden != nil && hidden.Has(firstSlot(set))
		if !undeleted && !imp.conn.Buffering() {
			break
		}
	}
	if imp.conn.Buffering() { // the source has stalled within a value
		imp.conn.Close()
	}
	if !s.host.SlotTable().Mine(firstSlot(set)) && s.host.MaxMemory() > 0 {
		s.ks.Collect()
	}
	s.imports.remove(imp)
}
