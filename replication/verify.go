package replication

import "strings"

// verifyNode checks that the server is the cluster node with this ID. The
// primary's address may have passed to another node, and a full resynchronization
// from that one would replace the shard's data.
func (h handshake) verifyNode(id string) error {
	if err := h.send("CLUSTER", "MYID"); err != nil {
		return err
	}
	line, err := h.reply()
	if err != nil {
		return err
	}
	switch {
	case strings.HasPrefix(line, "-ERR unknown command"), strings.HasPrefix(line, "-NOPERM"):
		// CLUSTER is renamed, or denied to masteruser. Replication must still work.
		h.log(notice("(Non critical) Unable to verify the node ID of MASTER: %s", line))
		return nil
	case !strings.HasPrefix(line, "$"):
		return h.fail("Unable to verify the node ID of MASTER: %s", line)
	}
	found, err := h.reply()
	if err == nil && found != id {
		return h.fail("The address of MASTER %s now belongs to node %.40q. Not replicating from it.", id, found)
	}
	return err
}
