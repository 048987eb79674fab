package topology

import (
	"strconv"
	"time"
)

// FailoverAttempt returns a moment more than the node tries CLUSTER FAILOVER. Repeating the command earlier would
// restart the attempt.
func (n *Node) FailoverAttempt() time.Duration {
	text, _ := n.Conn.ConfigValue("cluster-manual-failover-timeout") // Redis has none, and the user may lack CONFIG.
	milliseconds, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		milliseconds = 5000
	}
	return time.Duration(milliseconds)*time.Millisecond + time.Second
}
