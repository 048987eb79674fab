package transfer

import (
	"errors"
	"time"

	"clusternode/internal/command/core"
)

// A long value is read twice, since the command that makes it on the other side says first how
// long it is: once to count the bytes, once to send them. After each piece the slot is given
// back, and whoever waits for it goes first. If the key has been changed when the next piece is
// due, nothing of what was sent can be used: the connection is closed within the command, and
// the key is sent again. A time to live begins anew when all has arrived, as with Redis.

// errTorn is the end of a key that was changed while it was sent.
var errTorn = errors.New("the key was modified during the transfer")

// pieces are on their way to the other side. It is what rdb.WritePayload writes to.
type pieces struct {
	m   *migration
	k   *movingKey
	c   *moveConn
	buf []byte
}

// Write keeps a copy: the slot is locked.
func (p *pieces) Write(b []byte) (int, error) {
	p.buf = append(p.buf, b...)
	return len(b), nil
}

// send sends what there is. The time that a step may take begins anew, also while the bytes are
// only counted.
func (p *pieces) send() error {
	_ = p.c.nc.SetDeadline(time.Now().Add(p.m.call.Timeout)) // fails on a closed connection: so will the write
	if len(p.buf) == 0 {
		return nil
	}
	_, err := p.c.nc.Write(p.buf)
	p.buf = p.buf[:0]
	return err
}

// rest sends what there is while others have the slot.
func (p *pieces) rest() (err error) {
	p.m.w.Unlocked(func() { err = p.send() })
	if err == nil && p.k.watcher.Dirty() {
		err = errTorn
	}
	return err
}

// sendPieces sends m.piece behind head.
func (m *migration) sendPieces(c *moveConn, head []byte) error {
	k := &m.piece[0]
	p := &pieces{m: m, k: k, c: c, buf: head}
	var err error
	m.locked(m.piece, func([]movingKey) {
		m.unwatch(k)
		m.watch(k)
		if m.x.SendingOf(&k.key) == core.SendNothing {
			err = errTorn
			return
		}
		err = m.x.WriteRestore(p, &k.key, m.form(k), p.rest)
	})
	if err == nil {
		err = p.send()
	}
	if errors.Is(err, errTorn) {
		k.torn = true
		c.nc.Close() // ends the wait for the reply
	}
	return err
}
