package cli

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/slots"
)

// sourceOptions are the credentials and TLS options of the source, for subcommands that connect to two clusters.
var sourceOptions = []string{"from-user", "from-pass", "from-askpass", "from-tls", "from-cacert", "from-cert", "from-key", "from-sni", "from-insecure"}

// sourceSpelling turns the names of connection options in a message into those of the source.
var sourceSpelling = strings.NewReplacer("--tls", "--from-tls", "--cacert", "--from-cacert", "--cert", "--from-cert",
	"--key", "--from-key", "--sni", "--from-sni", "--insecure", "--from-insecure")

// sourceCredentials returns what sourceOptions specify. The target's options do not apply to the source.
func (s *session) sourceCredentials() (client.Credentials, error) {
	secure, err := s.o.fromTLS.config()
	if err != nil {
		return client.Credentials{}, usagef("%s", sourceSpelling.Replace(err.Error()))
	}
	return client.Credentials{User: s.o.fromWho.User, Password: s.o.fromWho.Password, TLS: secure, Advise: explain}, nil
}

// explainSourceSide makes the advice in an error of the source name sourceOptions.
func explainSourceSide(err error) error {
	if err == nil || errors.As(err, new(*usageError)) {
		return err
	}
	if client.IsLost(err) {
		return client.LostError{Cause: errors.New(sourceSpelling.Replace(err.Error()))}
	}
	if errors.As(err, new(*client.ReplyError)) {
		return explainSource(err)
	}
	return errors.New(sourceSpelling.Replace(err.Error()))
}

// lookSide returns the view of a cluster in which every slot has an owner that answers. A standalone
// server is returned as a single primary that owns all slots.
func (s *access) lookSide(addr string, who client.Credentials) (v *view, standalone bool, err error) {
	if addr, err = parseTarget(addr); err != nil {
		return nil, false, err
	}
	c, err := client.Dial(s.ctx, addr, who)
	if err != nil {
		return nil, false, err
	}
	info, err := c.Text("INFO")
	if err == nil && client.InfoField(info, "cluster_enabled") != "1" {
		if v, err = standaloneView(c, info); err == nil {
			c.Endure()
			return v, true, nil
		}
	}
	c.Close()
	if err != nil {
		return nil, false, err
	}
	side := *s
	side.who = who
	if v, err = side.look(addr); err != nil {
		return nil, false, err
	}
	if err := v.requireOwners(addr); err != nil {
		v.close()
		return nil, false, err
	}
	return v, false, nil
}

func standaloneView(c *client.Conn, info string) (*view, error) {
	switch client.InfoField(info, "role") {
	case "master":
	case "slave":
		primary := net.JoinHostPort(client.InfoField(info, "master_host"), client.InfoField(info, "master_port"))
		return nil, fmt.Errorf("%s is a replica: specify its primary, %s", c.Addr, primary)
	default:
		return nil, fmt.Errorf("%s is not a data node: specify a primary", c.Addr)
	}
	size, err := c.Do("DBSIZE")
	if err != nil {
		return nil, err
	}
	n := &node{addr: c.Addr, conn: c, line: line{Flags: []string{"myself", "master"}, Linked: true, Slots: *slots.Full()}}
	n.keys, _ = strconv.Atoi(size.Str) // an integer reply
	for _, keys := range client.ParseKeyspace(info) {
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
