package gossip

// Direct is the kind of the messages of Node.Send. A node always wants them, and does not announce that.
const Direct Interest = 1 << 2

// Send sends a message to Config.Direct of one member. As with Publish, messages keep their order, and their loss is
// reported to Config.Missed. It never waits.
func (n *Node) Send(id string, subject, message []byte) {
	t := n.d.pubsub
	if p := t.peer(id); p != nil {
		p.send(t.mesh, waitingMessage{Direct, encodePublish(InChannels, subject, message)})
		if l := p.link.Load(); l != nil {
			l.poke()
		}
	}
}

// directFrame handles the body of a frameDirect, which has the format of a published message.
func (t *pubsubState) directFrame(l *link, body []byte) error {
	m, done, err := l.pubsub.in.add(body)
	if !done || err != nil {
		return err
	}
	if t.countMessage(l, Direct, false); t.direct != nil {
		t.direct(m.channel, m.message)
	}
	return nil
}
