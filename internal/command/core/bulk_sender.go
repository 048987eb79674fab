package core

import (
	"strconv"

	"clusternode/internal/trait"
	"clusternode/keyspace"
)

// BulkSender is implemented by a Ctx.Owner that can send a long value without copying it to the
// reply buffer first.
type BulkSender interface {
	// SendBulk sends the reply buffer, header, value and a line end, and empties the buffer.
	// It keeps no reference to its arguments. If it returns false, it has done nothing.
	SendBulk(header, value []byte) bool
}

// LongBulk is the length from which a separate write is cheaper than a copy.
const LongBulk = 48 << 10

// SendLong offers a long string to the BulkSender. It must be the command's last action, because
// the reply cannot be taken back.
func SendLong(c *Ctx, e keyspace.Entry) bool {
	sender, ok := c.Owner.(BulkSender)
	if !ok || e.Type() != keyspace.TypeString {
		return false
	}
	header := strconv.AppendInt(append(make([]byte, 0, 16), '$'), int64(len(e.Value())), 10)
	return sender.SendBulk(append(header, '\r', '\n'), e.Value())
}

// CopyCost replaces a missing Spec.Cost for a proxy client. That has no socket here, so its value is always copied, which
// must not delay the other clients of its link.
func (c *Ctx) CopyCost() int64 {
	if c.Spec.Traits.Has(trait.CopiesValue) && len(c.Keys) == 1 {
		c.BindParts()
		return CostOfValue(c)
	}
	return 0
}
