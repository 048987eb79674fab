package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/profile"
	"clusternode/internal/admin/topology"
	"clusternode/internal/netx/certgen"
)

// secrets admit a node to its cluster.
type secrets struct{ password, cluster string }

// askLimit bounds the wait for a running node.
const askLimit = 5 * time.Second

// askCluster returns the secrets, which may have been rotated, and the members. Those are nil if none answers.
func askCluster(ctx context.Context, path string, access profile.Profile, ca *certgen.CA) (secrets, *Roster, error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	type answer struct {
		secrets secrets
		roster  *Roster
		err     error
	}
	answers := make(chan answer, len(access.Nodes))
	for _, address := range access.Nodes {
		go func() {
			s, roster, err := askNode(ctx, address, access, ca)
			answers <- answer{s, roster, err}
		}()
	}
	var refusal error
	for range access.Nodes {
		a := <-answers
		if a.err == nil {
			return a.secrets, a.roster, nil
		}
		if reply := client.ErrorReply(a.err); reply != "" && !client.IsTransientReply(reply) {
			refusal = fmt.Errorf("the cluster does not accept the login in %s, "+
				"so its current secrets cannot be read: %w", path, a.err)
		}
	}
	if refusal == nil && errors.Is(ctx.Err(), context.Canceled) {
		refusal = ctx.Err()
	}
	return secrets{}, nil, refusal
}

// storedSecrets returns the secrets of the directory, with a warning.
func (r *Result) storedSecrets(access profile.Profile, members []Node) (secrets, error) {
	clusterSecret, source := r.storedClusterSecret(members)
	stored := secrets{access.Password, clusterSecret}
	if stored.password == "" || stored.cluster == "" || cmp.Or(access.User, "default") != "default" {
		return secrets{}, fmt.Errorf("no node is reachable, and %s lacks the default user's password or the cluster-secret", r.dir)
	}
	r.Warnings = append(r.Warnings, fmt.Sprintf("No member of the cluster answered, so the new files have the password of %s and the cluster-secret of %s. "+
		"If the running nodes have others, correct the new files.", r.Profile(), source),
		fmt.Sprintf("A new cluster forms only when all hosts of the first run have started. If one of those was a mistake, and the cluster has never run, "+
			"delete %s and run init again with all hosts.", r.dir))
	return stored, nil
}

// storedClusterSecret prefers the newest file of a node to the template. If the node runs from it, a rotation has changed it.
func (r *Result) storedClusterSecret(members []Node) (secret, source string) {
	secret, source = r.template.value("cluster-secret"), filepath.Join(r.dir, templateFile)
	var newest time.Time
	for _, n := range members {
		info, err := os.Stat(r.Conf(n))
		if err != nil || !info.ModTime().After(newest) {
			continue
		}
		conf, _ := os.ReadFile(r.Conf(n)) // An unreadable file has no secret.
		if found := lines(strings.Split(string(conf), "\n")).value("cluster-secret"); found != "" {
			secret, source, newest = found, r.Conf(n), info.ModTime()
		}
	}
	return secret, source
}

func askNode(ctx context.Context, address string, access profile.Profile, ca *certgen.CA) (secrets, *Roster, error) {
	secure := ca.ClientConfig()
	secure.ServerName, _, _ = net.SplitHostPort(address) // Dial reports an invalid address
	c, err := client.Dial(ctx, address, client.Credentials{User: access.User, Password: access.Password, TLS: secure})
	if err != nil {
		return secrets{}, nil, err
	}
	defer c.Close()
	info, err := c.Text("CLUSTER", "INFO")
	if err != nil {
		return secrets{}, nil, err
	}
	if client.InfoField(info, "cluster_slots_assigned") == "0" { // An outdated secret may be what keeps it out.
		return secrets{}, nil, fmt.Errorf("%s is not a member of a cluster", address)
	}
	password, err := c.ConfigValue("masterauth")
	if err != nil {
		return secrets{}, nil, err
	}
	secret, err := c.ConfigValue("cluster-secret")
	if err == nil && (password == "" || secret == "") {
		err = fmt.Errorf("%s does not tell its masterauth and cluster-secret", address)
	}
	n := &topology.Node{Addr: address, Conn: c, Dataless: true}
	if err == nil {
		err = n.Refresh()
	}
	return secrets{password, secret}, &Roster{n.Peers, n.Names, n.Autopilot.Retiring}, err
}
