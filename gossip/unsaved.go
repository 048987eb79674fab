package gossip

// A node that has a nodes.conf starts even if the disk has no room for a new one. Its incarnation is then
// not on disk, so the next start uses the same boot counter. The nonce still tells the two apart, and orders
// them by their start times.
//
// As after any failed save, the node sends no votes, claims or records. The exception is its first record,
// which holds only what the file has. Without it the other nodes would not know this incarnation, and would
// give it no lease.

// unsavedBoot is an incarnation that is not in nodes.conf.
type unsavedBoot struct {
	name         peerName
	introduction []byte // a message with its first record
}

func (d *driver) startUnsaved(why error) {
	d.unsaved = &unsavedBoot{d.self, d.machine.Introduction()}
	d.log.warnf("Starting with a cluster configuration that cannot be saved. This node refuses writes and does not vote until it can save it.")
	if d.cfg.Unsaved != nil {
		d.cfg.Unsaved(why)
	}
}

// endUnsaved is called after every successful save.
func (d *driver) endUnsaved() {
	if d.unsaved != nil && d.cfg.Unsaved != nil {
		d.cfg.Unsaved(nil)
	}
	d.unsaved = nil
}

// introduce sends the first record over a new control link.
func (d *driver) introduce(l *link) {
	if u := d.unsaved; u != nil && u.name == d.self && d.mesh.isMember(l.peer.id) {
		_ = l.send(frameMachine, u.introduction, false) // if the link is lost, the next one repeats it
	}
}

// unannounced reports whether the node has taken yet another incarnation, as it does if the clock was set back, and
// can neither save nor announce it. It would never get a lease, so it stays silent and lets a replica take over.
func (d *driver) unannounced() bool { return d.unsaved != nil && d.unsaved.name != d.self }
