package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// answerTime is how long a question of the harness may take; a node that is stopped gives no answer.
const answerTime = 2 * time.Second

// Node is a server process of a cluster. It keeps its name, a for the first shard and so on, whatever its role becomes.
type Node struct {
	*testserver.Server
	Name  string
	Shard *Shard

	c      *Cluster
	silent bool // killed or stopped: not worth a question
	pause  pause
	forced []int64 // epochs that it got by FORCE or TAKEOVER

	proxyPort int
	host      host   // only with Apart
	region    string // only with Standbys
}

func (n *Node) String() string { return n.Name }

// endpoint is the node's address in two parts.
func (n *Node) endpoint() (host, port string) {
	host, port, err := net.SplitHostPort(n.Addr)
	n.c.must(err)
	return host, port
}

// ProxyAddr is the address of the node's proxy port, see Plan.
func (n *Node) ProxyAddr() string {
	host, _ := n.endpoint()
	return net.JoinHostPort(host, strconv.Itoa(n.proxyPort))
}

// errLogin means that a node has refused a valid password.
var errLogin = errors.New("AUTH was refused")

// DefaultPassword is the password of the default user, or "".
func (p *Plan) DefaultPassword() string {
	if p.Tenants {
		return Password
	}
	return p.directive("--requirepass")
}

// directive returns the last value that Args give to a directive, or "".
func (p *Plan) directive(name string) string {
	for i := len(p.Args) - 2; i >= 0; i-- {
		if strings.EqualFold(p.Args[i], name) {
			return p.Args[i+1]
		}
	}
	return ""
}

// dial connects, and logs in if the cluster has passwords.
func (c *Cluster) dial(addr string, as Tenant, timeout time.Duration) (*testserver.Conn, error) {
	conn, err := testserver.DialWithin(addr, timeout)
	if err != nil || c.DefaultPassword() == "" {
		return conn, err
	}
	v, err := conn.Do("AUTH", cmp.Or(as.password, c.DefaultPassword()))
	if err == nil && strings.HasPrefix(v.Str, "WRONGPASS") {
		err = errLogin
	} else if err == nil && v.IsError() {
		err = fmt.Errorf("AUTH: %s", v.Str)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// ask sends one command on a connection of its own; an error reply is an error.
func (n *Node) ask(timeout time.Duration, args ...string) (reply, error) {
	conn, err := n.c.dial(n.Addr, Tenant{}, timeout)
	if err != nil {
		return reply{}, err
	}
	defer conn.Close()
	v, err := conn.Do(args...)
	if err == nil && v.IsError() {
		err = fmt.Errorf("%s: %q: %s", n, args, v.Str)
	}
	return v, err
}

// Do sends one command that has to work.
func (n *Node) Do(args ...string) reply {
	n.c.t.Helper()
	v, err := n.ask(Patience, args...)
	n.c.must(err)
	return v
}

// member is a line of CLUSTER NODES.
type member struct {
	addr  string
	flags []string
	epoch int64
	slots string
}

func (m member) is(flag string) bool { return slices.Contains(m.flags, flag) }

// has reports whether the node has the slot.
func (m member) has(slot slots.Slot) bool {
	for word := range strings.FieldsSeq(m.slots) { // those in brackets are on the move, and named before
		if r, err := slots.ParseRange(word); err == nil && r.First <= slot && slot <= r.Last {
			return true
		}
	}
	return false
}

// members is how the node sees the cluster.
func (n *Node) members() ([]member, error) {
	v, err := n.ask(answerTime, "CLUSTER", "NODES")
	if err != nil {
		return nil, err
	}
	return parseMembers(v.Str)
}

// parseMembers reads the reply of CLUSTER NODES: id, addresses, flags, primary, two times, epoch, link, slots.
func parseMembers(text string) ([]member, error) {
	var members []member
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) < 8 {
			return nil, fmt.Errorf("no line of CLUSTER NODES: %q", line)
		}
		epoch, err := strconv.ParseInt(f[6], 10, 64)
		if err != nil {
			return nil, err
		}
		addr, _, _ := strings.Cut(f[1], "@")
		members = append(members, member{addr: addr, flags: strings.Split(f[2], ","), epoch: epoch, slots: strings.Join(f[8:], " ")})
	}
	return members, nil
}

// claim is the configuration epoch under which the node says that it is the primary of its slots.
func (n *Node) claim() (epoch int64, primary bool) {
	if n.silent {
		return 0, false
	}
	members, _ := n.members() // who does not answer claims nothing
	for _, m := range members {
		if m.is("myself") {
			return m.epoch, m.is("master") && m.slots != ""
		}
	}
	return 0, false
}

// info is a field of INFO replication, "" where there is none or nobody answers.
func (n *Node) info(field string) string {
	v, err := n.ask(answerTime, "INFO", "replication")
	if err != nil {
		return ""
	}
	return infoField(v.Str, field)
}

// infoField is a field of INFO or CLUSTER INFO, "" where there is none.
func infoField(text, field string) string {
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimRight(line, "\r\n"), ":"); ok && name == field {
			return value
		}
	}
	return ""
}
