package bugreport

import (
	"errors"
	"strings"
	"syscall"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/resp"
)

// Everything is the Gap.What of a node that does not answer.
const Everything = "everything"

// interview asks one node. Each command may fail on its own.
type interview struct {
	node   *Node
	conn   *client.Conn
	broken bool // the connection has failed, so another command would only wait for its timeout
}

// ask returns an empty value if the command fails, and notes the gap.
func (i *interview) ask(args ...string) resp.Value {
	what := strings.Join(args[:min(len(args), 2)], " ")
	if i.broken {
		i.node.noteGap(what, errSkipped)
		return resp.Value{}
	}
	reply, err := i.conn.Do(args...)
	if err != nil {
		i.broken = client.ErrorReply(err) == ""
		i.node.noteGap(what, err)
		return resp.Value{}
	}
	i.node.Answers = true
	return reply
}

var errSkipped = errors.New("the connection had failed")

// read fills the node, and returns its reply to CLUSTER EVENTS.
func (i *interview) read(builtin Commands) (events resp.Value) {
	n := i.node
	var info []string
	for _, section := range []string{"everything", "health", "search", "tenants"} {
		info = append(info, i.ask("INFO", section).Str)
	}
	info = append(info, i.ask("CLUSTER", "INFO").Str)
	n.addInfo(strings.Join(info, "\n"))
	n.Config = filterConfig(client.FieldTexts(i.ask("CONFIG", "GET", "*")))
	peers, err := topology.ParseNodes(i.ask("CLUSTER", "NODES").Str)
	if err != nil {
		n.noteGap("CLUSTER NODES", errInvalid)
	}
	for _, peer := range peers {
		n.Peers = append(n.Peers, describePeer(peer))
		if peer.Has("myself") {
			n.ID = inForm(nodeID, peer.ID)
		}
	}
	n.Links = filterRecords(i.ask("CLUSTER", "LINKS"), linkFields)
	n.Migrations = filterRecords(i.ask("CLUSTER", "GETSLOTMIGRATIONS"), migrationFields)
	n.Latency = filterLatency(i.ask("LATENCY", "LATEST"))
	n.SlowLog = n.filterSlowLog(i.ask("SLOWLOG", "GET", "128"), builtin)
	return i.ask("CLUSTER", "EVENTS")
}

var errInvalid = errors.New("the reply is invalid")

func (n *Node) noteGap(what string, err error) {
	n.gaps = append(n.gaps, Gap{Address: n.Address, What: what, Reason: reasonOf(err), Err: err})
}

// reasonOf describes an error with fixed words.
func reasonOf(err error) string {
	reply := client.ErrorReply(err)
	code, _, _ := strings.Cut(reply, " ")
	var errno syscall.Errno
	switch {
	case strings.HasPrefix(strings.ToLower(reply), "err unknown"):
		return "not supported, or renamed"
	case errorCodes[code]:
		return "error reply " + code
	case reply != "":
		return "error reply"
	case errors.Is(err, errSkipped), errors.Is(err, errInvalid):
		return err.Error()
	case errors.As(err, &errno):
		return errno.Error()
	case client.IsLost(err):
		return "connection closed"
	}
	return "no usable connection"
}
