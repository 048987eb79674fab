package main

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/setup"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
)

// packageFolders is where the unit clusternode@.service looks for a node's folder.
const packageFolders = "/var/lib/clusternode/"

// nextSteps says what init has done, and what to type next.
type nextSteps struct {
	*setup.Result
	dir  string
	text strings.Builder
}

func (s *nextSteps) sayf(format string, args ...any) { fmt.Fprintf(&s.text, format+"\n", args...) }

func (s *nextSteps) command(words ...string) { s.sayf("  %s", topology.ShellCommand(words)) }

func (s *nextSteps) afterWrite() {
	if len(s.Kept) > 0 {
		s.sayf("Left %s in %s unchanged.", errtext.Count(len(s.Kept), "existing folder"), s.dir)
	}
	if len(s.Rebuilt) > 0 {
		s.sayf("Gave %s the current secrets, seeds and template.", errtext.Count(len(s.Rebuilt), "existing folder"))
	}
	switch {
	case s.Founded:
		s.describeCluster()
		s.howToStart()
		s.howToUse()
	case len(s.Written) > 0:
		s.sayf("Added %s to the cluster in %s.", errtext.Count(len(s.Written), "node"), s.dir)
		s.howToStartRegions()
		s.howToStart()
		if len(s.NewRegions) > 0 {
			s.howToWatchRegions()
			return
		}
		s.sayf("\nA new node replaces a lost one, or waits as a spare. To use spares for more shards:")
		s.exportProfile()
		s.command("clusternode", "cluster", "scale", "--shards", "N")
	case len(s.Rebuilt) > 0:
		s.howToStart()
	default:
		s.sayf("A folder is brought up to date only while its node is down.\nTo renew the certificates, use --renew.")
	}
}

func (s *nextSteps) describeCluster() {
	shards, _ := strconv.Atoi(s.Directive("cluster-shards")) // init has written both
	replicas, _ := strconv.Atoi(s.Directive("cluster-replicas"))
	size := errtext.Count(shards, "shard") + " with " + errtext.Count(replicas, "replica")
	if shards > 1 {
		size += " each"
	}
	active := s.Directive("cluster-active-region")
	if spares := len(setup.InRegion(s.Written, active)) - shards*(1+replicas); spares > 0 {
		size += ", and " + errtext.Count(spares, "spare")
	}
	s.sayf("Wrote %s to %s: %s.", errtext.Count(len(s.Written), "node"), s.dir, size)
	for _, name := range setup.Regions(s.Written) {
		role := "a standby"
		if name == active {
			role = "active"
		}
		s.sayf("Region %s is %s, with %s.", name, role, errtext.Count(len(setup.InRegion(s.Written, name)), "node"))
	}
	if replicas == 1 && s.Directive("cluster-durability") == "sync" &&
		s.Directive("cluster-min-in-sync-replicas") == "" {
		s.sayf("While a replica is down, its primary goes on with the only copy of new writes, so the loss\n" +
			"of its disk would lose them. With --replicas 2, every acknowledged write has two copies.")
	}
	s.sayf("Keep that directory private, and back it up. It has the password and the CA's key.")
	s.sayf("The certificates are valid until %s.", s.Expires.UTC().Format(time.RFC3339))
}

// howToStartRegions gives the running nodes their region. The commands reach every member, so they must come first.
func (s *nextSteps) howToStartRegions() {
	if s.FirstRegion == "" {
		return
	}
	s.sayf("\nBefore you start the new nodes, make %s the region of the running ones, and the active one:", s.FirstRegion)
	s.exportProfile()
	s.command("clusternode", "cluster", "call", "CONFIG", "SET", "cluster-region", s.FirstRegion)
	s.command("clusternode", "cluster", "call", "CONFIG", "REWRITE")
	s.command("clusternode", "cluster", "region", "switch", s.FirstRegion, "--yes")
	s.sayf("A standby needs a full copy after an outage that exceeds repl-backlog-size, so consider raising it.")
}

func (s *nextSteps) howToWatchRegions() {
	s.sayf("\nThe autopilot gives each shard a standby in %s. To see whether they have the data:", strings.Join(s.NewRegions, " and "))
	s.exportProfile()
	s.command("clusternode", "cluster", "region", "list")
}

func (s *nextSteps) howToStart() {
	if strings.HasPrefix(s.Directive("archive-url"), "s3:") {
		s.sayf("\nThe nodes need credentials for the archive: an instance role, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.\n" +
			"The package's service reads NAME=VALUE lines from the file named environment in a node's folder.")
	}
	nodes := slices.Concat(s.Written, s.Rebuilt)
	if nodes[0].Local() {
		s.sayf("\nStart the nodes:")
		for _, n := range nodes {
			s.command("clusternode", asArgument(s.Conf(n)), "--daemonize", "yes", "--pidfile", "node.pid", "--logfile", "node.log")
		}
		return
	}
	s.sayf("\nInstall the clusternode package on each host. Then copy its folder there, and start the node:")
	for _, n := range nodes {
		s.command("scp", "-rp", asArgument(s.Folder(n)), remote(n, packageFolders))
		s.command("ssh", "root@"+n.Host, "systemctl", "enable", "--now", "clusternode@"+n.Name())
	}
	s.sayf("Without the package, copy the folder anywhere, and run: clusternode FOLDER/clusternode.conf")
}

func (s *nextSteps) howToUse() {
	first := s.Written[0]
	s.sayf("\nThe cluster forms when all nodes run. Then get a URL for an application:")
	s.exportProfile()
	add := []string{"clusternode", "cluster", "tenant", "add", "app"}
	if policy := s.Directive("maxmemory-policy"); policy != "" && policy != "noeviction" {
		add = append(add, "--sharded", "--maxmemory-policy", policy)
	}
	s.command(add...)
	s.sayf("\nApplications need only that URL and %s.", s.Authority())
	s.tellClusterName()
	if port := s.Port(first, "dashboard-port"); port != 0 {
		s.sayf("The dashboard is at https://%s/, for the user default with the password in %s.", net.JoinHostPort(first.Host, strconv.Itoa(port)), s.Profile())
	}
	if s.Port(first, "metrics-port") != 0 && s.Directive("metrics-token-file") == "" {
		s.sayf("Prometheus needs the token in %s for the metrics of tenants.", s.MetricsToken())
	}
}

func (s *nextSteps) tellClusterName() {
	s.sayf("The certificates share the name %s, for cluster clients that verify all nodes against\n"+
		"one name. Point it at all nodes in your DNS, and use it as the seed. See docs/develop/clients.md.",
		setup.ClusterName)
}

func (s *nextSteps) exportProfile() {
	path, err := filepath.Abs(s.Profile())
	if err != nil {
		path = s.Profile()
	}
	s.sayf("  export CLUSTERNODE_PROFILE=%s", topology.ShellCommand([]string{path}))
}

func (s *nextSteps) afterRenewal() {
	s.sayf("Renewed %s, until %s.", errtext.Count(len(s.Written), "certificate"), s.Expires.UTC().Format(time.RFC3339))
	s.tellClusterName()
	if s.Written[0].Local() {
		s.sayf("Nodes that run from %s load them within seconds.", s.dir)
		return
	}
	s.sayf("\nCopy only node.crt into each node's folder. The node loads it within seconds, without a restart:")
	for _, n := range s.Written {
		s.command("scp", asArgument(s.Certificate(n)), remote(n, packageFolders+n.Name()+"/"))
	}
}

// remote is a path on a node's host, for scp.
func remote(n setup.Node, path string) string { return "root@" + net.JoinHostPort(n.Host, path) }

// asArgument keeps a relative path from being taken for an option or a remote path.
func asArgument(path string) string {
	if !filepath.IsAbs(path) && (strings.HasPrefix(path, "-") || strings.Contains(path, ":")) {
		return "./" + path
	}
	return path
}
