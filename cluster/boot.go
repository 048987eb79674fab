package cluster

// nonceRandomBits is how many bits of a restarted node's nonce stay random. The others hold the time in milliseconds.
const nonceRandomBits = 21

// orderBoot makes the nonce greater than those of earlier starts. It decides between incarnations with
// the same counter, which a node has if it could not write nodes.conf in between.
func (m *Machine) orderBoot() {
	m.own.boot.Nonce = uint64(m.cfg.wall(m.now))<<nonceRandomBits | m.own.boot.Nonce>>(64-nonceRandomBits)
}

// Introduction returns a message with the node's own record, as of the last Ready.
func (m *Machine) Introduction() []byte {
	return m.appendNode([]byte{byte(kindDelta), deltaFormat}, m.self.id)
}
