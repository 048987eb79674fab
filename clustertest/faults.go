package clustertest

// Addr is where the node serves clients.
func (n *Node) Addr() string { return n.n.Addr }

// Kill is kill -9. What the node had in memory only is lost.
func (n *Node) Kill() {
	n.cluster.t.Helper()
	n.n.Kill()
	n.gone = true
}

// Restart starts a killed node again, with its files.
func (n *Node) Restart() {
	n.cluster.t.Helper()
	n.n.Restart()
	n.gone, n.stopped = false, false
}

// Pause is SIGSTOP: connections stay, nothing is answered.
func (n *Node) Pause() {
	n.cluster.t.Helper()
	n.n.Pause()
	n.stopped = true
}

// Resume ends a Pause.
func (n *Node) Resume() {
	n.cluster.t.Helper()
	n.n.Resume()
	n.stopped = false
}

// Failover makes this replica the primary, without losing a write (CLUSTER FAILOVER).
func (n *Node) Failover() {
	n.cluster.t.Helper()
	n.shard()
	n.n.TakeOver("")
	n.cluster.awaitAgreement(n)
}
