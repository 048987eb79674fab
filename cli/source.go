package cli

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"clusternode/slots"
)

// sourceOptions are the credentials and TLS options of the source, for subcommands that connect to two clusters.
var sourceOptions = []string{"from-user", "from-pass", "from-askpass", "from-tls", "from-cacert", "from-cert", "from-key", "from-sni", "from-insecure"}

// sourceSpelling turns the names of connection options in a message into those of the source.
var sourceSpelling = strings.NewReplacer("--tls", "--from-tls", "--cacert", "--from-cacert", "--cert", "--from-cert",
	"--key", "--from-key", "--sni", "--from-sni", "--insecure", "--from-insecure")

// sourceCredentials returns what sourceOptions specify. The target's options do not apply to the source.
func (s *session) sourceCredentials() (credentials, error) {
	secure, err := s.o.fromTLS.config()
	if err != nil {
		return credentials{}, usagef("%s", sourceSpelling.Replace(err.Error()))
	}
	return credentials{user: s.o.fromWho.user, pass: s.o.fromWho.pass, tls: secure}, nil
}

// explainSourceSide makes the advice in an error of the source name sourceOptions.
func explainSourceSide(err error) error {
	if err == nil || errors.As(err, new(*usageError)) {
		return err
	}
	if isLost(err) {
		return lostError{errors.New(sourceSpelling.Replace(err.Error()))}
	}
	if errors.As(err, new(*replyError)) {
		return explainSource(err)
	}
	return errors.New(sourceSpelling.Replace(err.Error()))
}

// lookSide returns the view of a cluster in which every slot has an owner that answers. A standalone
// server is returned as a single primary that owns all slots.
func (s *session) lookSide(addr string, who credentials) (v *view, standalone bool, err error) {
	if addr, err = parseTarget(addr); err != nil {
		return nil, false, err
	}
	c, err := dial(s.ctx, addr, who)
	if err != nil {
		return nil, false, err
	}
	info, err := c.text("INFO")
	if err == nil && infoField(info, "cluster_enabled") != "1" {
		if v, err = standaloneView(c, info); err == nil {
			c.endure()
			return v, true, nil
		}
	}
	c.close()
	if err != nil {
		return nil, false, err
	}
	side := *s
	side.o.who = who
	if v, err = side.look(addr); err != nil {
		return nil, false, err
	}
	if err := v.requireOwners(addr); err != nil {
		v.close()
		return nil, false, err
	}
	return v, false, nil
}

func standaloneView(c *conn, info string) (*view, error) {
	switch infoField(info, "role") {
	case "master":
	case "slave":
		primary := net.JoinHostPort(infoField(info, "master_host"), infoField(info, "master_port"))
		return nil, fmt.Errorf("%s is a replica: specify its primary, %s", c.addr, primary)
	default:
		return nil, fmt.Errorf("%s is not a data node: specify a primary", c.addr)
	}
	size, err := c.do("DBSIZE")
	if err != nil {
		return nil, err
	}
	n := &node{addr: c.addr, conn: c, line: line{Flags: []string{"myself", "master"}, Linked: true, Slots: *slots.Full()}}
	n.keys, _ = strconv.Atoi(size.Str) // an integer reply
	for _, keys := range parseKeyspace(info) {
		n.keys += keys
	}
	return &view{nodes: []*node{n}}, nil
}

// requireOwners fails unless every slot is claimed by exactly one primary that answers.
func (v *view) requireOwners(addr string) error {
	var owned slots.Set
	for _, n := range v.primaries() {
		for slot := range n.Slots.All() {
			if owned.Has(slot) {
				return fmt.Errorf("slot %d of the cluster of %s has two owners: run clusternode cluster check on it", slot, addr)
			}
			owned.Add(slot)
		}
	}
	if owned.Len() == slots.Count {
		return nil
	}
	for _, n := range v.nodes {
		if n.conn == nil && !n.Slots.Empty() {
			return n.err
		}
	}
	return fmt.Errorf("%s of the cluster of %s have no owner: run clusternode cluster check on it", count(slots.Count-owned.Len(), "slot"), addr)
}
