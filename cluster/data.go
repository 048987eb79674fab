package cluster

import (
	"time"

	"clusternode/internal/commit"
	"clusternode/internal/indexstate"
)

// Data is what a node says of the data that it has.
type Data struct {
	// Offset is how far it is in the stream of replication: what a primary has given
	// out, or a replica has applied or promised to apply; 0 for a replica that has no data yet.
	Offset int64
	// Unapplied means that the replica has yet to apply some of the writes up to Offset. One of them may still fail.
	Unapplied bool
	// History names the history in which Offset counts: offsets of two histories cannot
	// be compared.
	History uint32
	// Next names the history that the next write to a primary belongs to.
	Next uint32
	// Previous names the history that Next continues, or is 0.
	Previous uint32
	// PreviousEnd is the offset at which Next began.
	PreviousEnd int64
	// Unsaved: the node has an AOF that lacks some of the data that it got as a replica.
	Unsaved bool
	// Proof lists the earlier incarnations whose acknowledged writes were all in the files that this process loaded.
	Proof commit.Proof
	// ConclusiveProof is like Proof, but cannot come from a disk snapshot that lacks such writes.
	ConclusiveProof commit.Proof
	// Loading: the data is not there yet.
	Loading bool
	// File is an upper bound of the data that a restarted node is loading. It is the zero value if that is unknown.
	File Position
	// Receiving means that the replica's link is up, so its socket may have writes that Offset does not count yet.
	Receiving bool
	// Silence is for how long a replica has been without its primary's stream. Handshakes do not count.
	Silence time.Duration
	// Synced: the node is a replica that has data of its primary, be it that nothing was
	// ever written there.
	Synced bool
	// Diverged: the replica could not apply a command of its primary. See diverged.go.
	Diverged bool
	// Differs means that the replica's data has changes that are in no stream, or has failed a verification.
	Differs bool
	// FromPrimary: the stream of the primary that the last view names has reached the
	// node.
	FromPrimary bool
	// Edited means that the data comes from a file that does not match its checksums. It never beats an intact copy.
	Edited bool
	// Unplaced means that the data comes from an AOF of clusternode that has lost its replication offset, as in a repair.
	Unplaced bool
	// Dirty means that the node relies on its save rules, and has changes that its RDB file lacks.
	Dirty bool
	// DiskWait is how long the oldest unfinished write or fsync of the AOF, an RDB file, the log or nodes.conf has taken.
	DiskWait time.Duration
	// DiskError means that the node refuses writes with MISCONF, because it cannot write its AOF.
	DiskError bool
	// SaveError means the same for its RDB file, or for nodes.conf since its start.
	SaveError bool
	// ScriptRuns is for how long the oldest script of a client has been running.
	ScriptRuns time.Duration
	// FullSyncs counts the snapshots that this process has loaded from a primary. A primary may leave it 0.
	FullSyncs int64
	// Indexes says whether the node can answer search queries.
	Indexes indexstate.State
}

// Position is a place in the stream of replication. All data has the zero value.
type Position struct {
	History uint32 // as Data.Next: the replication ID, which a replica takes from its primary when it has synchronized
	Offset  int64
}

// End is where the data ends.
func (d Data) End() Position { return Position{d.Next, d.Offset} }

// Has reports whether the data has every write up to a position. An offset alone does not say so: that of a former primary
// counts writes that reached nobody.
func (d Data) Has(p Position) bool {
	return p == Position{} || d.Next == p.History && d.Offset >= p.Offset
}

// datasetState is what the machine knows about the data set besides Data.
type datasetState struct {
	known     bool     // SetData was called
	foreign   bool     // the data is still that of another shard
	stale     bool     // it is too old for an automatic failover, see validity.go
	histories []uint32 // its replication IDs, see noteHistory
	catchUp   catchUpState
	fitness   fitnessTracker
}

// SetData tells the machine what data the node has. That of a replica that came from another
// shard counts for nothing until it is its primary's: nobody must be elected with it.
func (m *Machine) SetData(d Data) {
	m.dataset.known = true
	if dir := &m.files.directory; !dir.verified && dir.loadedEnd == 0 && !d.Loading {
		dir.loadedEnd = d.Offset + 1
	}
	if m.dataset.foreign {
		p := m.nodes[m.self.rec.Primary]
		if !d.Loading && (m.self.primary() && !(m.recovery.on && m.lacksHistories()) || d.FromPrimary || p != nil && p.history == d.History) {
			m.adoptShardData(&d)
		} else {
			d.Offset, d.Synced = 0, false
		}
	}
	hadData, hasData := m.data.Offset > 0 && !m.data.Loading, d.Offset > 0 && !d.Loading
	if hasData && !hadData && !m.self.primary() { // clients may read here: CLUSTER SLOTS names it from now on
		for _, n := range m.order {
			n.nextPing = m.now
		}
	}
	changed := d.Diverged != m.data.Diverged
	if m.data = d; changed {
		m.divergenceChanged()
	}
	if now := m.dataset.fitness.track(m.now, &d); now != m.self.copy.fitness {
		m.self.copy.fitness = now
		for _, n := range m.order { // they may be about to choose a successor
			if n.rec.Shard == m.self.rec.Shard {
				n.nextPing = m.now
			}
		}
	}
	if d.Indexes != m.self.rec.indexes {
		m.self.rec.indexes = d.Indexes
		m.dirty.record, m.dirty.tellAll = true, true
	}
	if !m.self.primary() {
		m.copies().noteReplicaHistory(&d)
	} else {
		m.notePrimaryHistory(&d)
	}
	if m.files.lineage.track(m.self, &d, m.recovery.on, m.doc.gen.counter) {
		m.dirty.record, m.dirty.view, m.dirty.tellAll = true, true, true
		m.save(false)
	}
	loads := d.File
	if !d.Loading || m.self.primary() {
		loads = Position{}
	}
	if loads != m.self.rec.loads {
		m.self.rec.loads = loads
		m.dirty.record, m.dirty.tellAll = true, true
	}
	if m.self.rec.announceProof(&d, m.files.live) {
		m.dirty.record, m.dirty.tellAll = true, true
	}
	m.dataset.catchUp.track(&d, m.self, m.nodes[m.self.rec.Primary])
	m.trackValidity()
	m.copies().trackFinalSave()
	m.copies().watchPrimaryAddress()
	m.trackUnsaved()
	if m.files.lock.track(m.files.live) {
		m.save(false)
	}
	m.self.pulse.offset.Store(d.Offset)
	m.self.pulse.loading.Store(d.Loading)
}
