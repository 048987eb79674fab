package server

// sendNow gives a message to a client of the loop that gets nothing else in
// this round: what its socket takes is not copied.
func (l *loop) sendNow(c *conn, data []byte) {
	if c.out.Len() > 0 || l.w.holds(c) || c.parked == parkOffload || c.closing || c.closed || c.overflowed() {
		l.pushed(c, data)
		return
	}
	if l.w.enforceHardLimit(c, len(data)) {
		l.wets(c.tr.(*sock)) // the end of the round closes it
		return
	}
	l.w.meter.stats.writes++
	n, err := c.tr.send(data)
	if err != nil {
		c.closing = true
		n = len(data)
	}
	c.active = l.w.last
	c.netOut += int64(n)
	l.w.meter.stats.netOut += int64(n)
	if n < len(data) || err != nil {
		l.pushed(c, data[n:]) // the end of the round looks after it
	}
}
