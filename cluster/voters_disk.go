package cluster

import "time"

// A node that cannot write nodes.conf cannot vote. It sends no records either, so its heartbeats say so.

// diskProbeEvery is how often a fixed voter rewrites nodes.conf, so that it finds a full disk before an election does.
const diskProbeEvery = 10 * time.Second

// SetDiskFailing says whether the last write of nodes.conf has failed.
func (m *Machine) SetDiskFailing(failing bool) { m.noteDisk(m.self, failing) }

func (m *Machine) noteDisk(n *node, failing bool) {
	if failing == (n.diskFailedAt != 0) {
		return
	}
	if n.diskFailedAt, m.dirty.view = 0, true; failing {
		n.diskFailedAt = m.now
	}
}

// canVote reports whether a node has the state and the disk that a vote needs.
func (n *node) canVote() bool { return !n.rec.abstains && n.diskFailedAt == 0 }

func (m *Machine) tickDiskProbe() {
	if d := &m.files.directory; m.now >= d.probeAt && m.doc.votes(m.self.id) {
		d.probeAt = m.now + diskProbeEvery
		m.save(false)
	}
}
