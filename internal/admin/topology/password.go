package topology

import (
	"strings"

	"clusternode/internal/admin/client"
)

// refusesLogin reports whether the node has refused the password.
func (n *Node) refusesLogin() bool { return strings.HasPrefix(client.ErrorReply(n.Err), "WRONGPASS") }

// outdatedPassword describes a node that refuses a login which another node has accepted.
func outdatedPassword(n, accepts *Node) Problem {
	return Problem{KindUnreachable, n.Addr + " refuses the login that " + accepts.Addr + " accepts (WRONGPASS). " +
		"If it has missed a password rotation, it still accepts the old password, and cannot replicate.\n" +
		"If it does not belong in the cluster, stop it, remove it, and rotate the cluster secret. Otherwise replace the requirepass, masterauth and user lines " +
		"in its configuration file, and its aclfile if it has one, with those of " + accepts.Addr + ", and restart it."}
}
