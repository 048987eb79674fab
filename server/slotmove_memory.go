package server

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/command"
)

// An atomic slot migration may still fail, so its target must not evict its own
// keys for it. When maxmemory is reached, by the import or by any other client,
// the import is aborted instead. Eviction resumes once its memory is free.

// importMemory lists the imports that may hold memory.
type importMemory struct {
	count atomic.Int32 // len(list)
	mu    sync.Mutex
	list  []*slotImport // guarded by mu; replaced on change, so readers may keep it
}

func (m *importMemory) add(imp *slotImport) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.list = append(slices.Clip(m.list), imp)
	m.count.Store(int32(len(m.list)))
}

func (m *importMemory) remove(imp *slotImport) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.list = slices.DeleteFunc(slices.Clone(m.list), func(o *slotImport) bool { return o == imp })
	m.count.Store(int32(len(m.list)))
}

func (m *importMemory) all() []*slotImport {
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

// buffering reports whether a large value is arriving in the query buffer.
func (imp *slotImport) buffering() bool {
	usual := command.ConnBytes + readChunk
	if imp.conn.tls != nil {
		usual += sessionBytes
	}
	return imp.conn.weight.bytes.Load() > int64(usual)
}

// abortImportsForMemory is called before keys are evicted. It reports whether
// imports hold memory, in which case nothing may be evicted.
func (s *Server) abortImportsForMemory() (found bool) {
	for _, imp := range s.memory.imports.all() {
		if imp.hasKeys.Load() || imp.buffering() {
			s.endImport(imp, importTooLarge)
			found = true
		}
	}
	return found
}

// releaseImport frees what an import has left behind and resumes eviction.
func (s *Server) releaseImport(imp *slotImport) {
	set, finishing := &imp.m.slots, imp.finishing.Load()
	if !finishing { // the slots were never claimed, so no replica can be elected for them
		s.clearSlots(set, s.bus.isLost)
	}
	for end := time.Now().Add(importReleaseTimeout); !s.ending() && time.Now().Before(end); time.Sleep(takePoll) {
		hidden := s.bus.latest.Load().Hidden
		undeleted := finishing && hidden != nil && hidden.Has(firstSlot(set))
		if !undeleted && !imp.buffering() {
			break
		}
	}
	if imp.buffering() { // the source has stalled within a value
		imp.conn.killed.Store(true)
		imp.conn.outlet.post(letter{kind: letterHangUp, c: imp.conn})
	}
	if !s.table.Load().Mine(firstSlot(set)) && s.lim.maxMemory.Load() > 0 {
		s.ks.Collect()
	}
	s.memory.imports.remove(imp)
}
