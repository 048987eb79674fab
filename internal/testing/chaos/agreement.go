package chaos

import (
	"fmt"
	"strings"
)

// AwaitSlotsOf waits until the node assigns the same slots to the owner as the owner itself does. It does not wait if one of them
// does not reply, or if the node does not know the owner.
func (n *Node) AwaitSlotsOf(owner *Node) {
	n.c.t.Helper()
	n.c.until(fmt.Sprintf("agreement of %s with %s", n, owner), func() string {
		claimed, replied := owner.slotsOf(owner)
		assigned, known := n.slotsOf(owner)
		if replied && known && assigned != claimed {
			return fmt.Sprintf("%s has the slots %q, but %s assigns %q to it", owner, claimed, n, assigned)
		}
		return ""
	})
}

// slotsOf returns the slot ranges that the node assigns to the owner, without the markers of migrations.
func (n *Node) slotsOf(owner *Node) (ranges string, known bool) {
	members, _ := n.members() // A node that does not reply knows nobody.
	for _, m := range members {
		if m.addr == owner.Addr {
			ranges, _, _ = strings.Cut(m.slots, "[")
			return strings.TrimSpace(ranges), true
		}
	}
	return "", false
}
