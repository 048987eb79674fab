package command

import (
	"strconv"

	"clusternode/slots"
)

const proxySlotShift = 39

// ProxyScanSlot returns the slot whose owner continues a proxy client's SCAN in a sharded database. It reports false
// for an invalid cursor.
func ProxyScanSlot(cursor []byte) (slots.Slot, bool) {
	n, err := strconv.ParseUint(string(cursor), 10, 53)
	return slots.Slot(n >> proxySlotShift), err == nil
}
