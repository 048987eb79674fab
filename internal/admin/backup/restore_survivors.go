package backup

import (
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
)

// compareSurvivors examines the keys for which a repeated RESTORE got BUSYKEY. An earlier pass may have written such a
// key, but the failover may also have undone the deletion of an old one. A value that cannot be read counts as different.
func (r *restorer) compareSurvivors(conn *client.Conn, busy *batch) error {
	if len(busy.keys) == 0 {
		return nil
	}
	converter := dumpconv.NewConverter()
	defer converter.Close()
	const atOnce = 16 // The target's values may be much larger than the saved ones.
	for first := 0; first < len(busy.keys); first += atOnce {
		if err := r.compareRange(conn, converter, busy, first, min(first+atOnce, len(busy.keys))); err != nil {
			return err
		}
	}
	return nil
}

func (r *restorer) compareRange(conn *client.Conn, converter *dumpconv.Converter, busy *batch, first, end int) error {
	var commands [][]string
	for i := first; i < end; i++ {
		commands = append(commands, []string{"DUMP", busy.key(i)}, []string{"PEXPIRETIME", busy.key(i)})
	}
	replies, err := conn.Exchange(restoreLimit, commands)
	if err != nil {
		return err
	}
	for i, k := range busy.keys[first:end] {
		value, expiration := replies[2*i], replies[2*i+1]
		for _, reply := range replies[2*i : 2*i+2] {
			if reply.IsError() && isMoved(conn.Refused(reply.Str)) {
				return errSlotsMoved
			}
		}
		expireAt := client.IntegerOf(expiration)
		gone := expireAt == -2 // No stale value remains.
		sameTTL := !expiration.IsError() && max(expireAt, 0) == k.expireAt
		sameTTL = sameTTL || expiration.IsError() && client.IsForbidden(expiration.Str)
		if gone || sameTTL && converter.Equal([]byte(value.Str), busy.payload(first+i)) {
			continue
		}
		r.mu.Lock()
		r.slots[k.slot].different++
		r.mu.Unlock()
	}
	return nil
}
