package server

// sendNow writes the last pub/sub messages of this round to a client of the loop. It copies only what the socket does
// not take.
func (l *loop) sendNow(c *conn, data []byte) {
	if c.out.Len() > 0 || l.w.holds(c) || c.offloaded() || c.closing || c.closed || c.overflowed() {
		l.pushed(c, data)
		return
	}
	if l.w.enforceHardLimit(c, len(data)) {
		l.wets(c.tr.(*sock)) // the end of the round closes it
		return
	}
	l.w.meter.stats.Writes++
	n, err := c.tr.send(data)
	if err != nil {
		c.closing = true
		n = len(data)
	}
	c.active = l.w.last
	c.netOut += int64(n)
	l.w.meter.stats.NetOut += int64(n)
	if n < len(data) || err != nil {
		l.pushed(c, data[n:]) // the end of the round looks after it
	}
}
