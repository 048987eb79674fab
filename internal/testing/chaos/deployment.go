package chaos

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/testing/testserver"
)

// Every host has its own network namespace, so the standard ports are free.
const (
	nodePort     = 6379
	sentinelPort = 26379
)

// SentinelPlan describes a Deployment.
type SentinelPlan struct {
	Server    testserver.Binary // of the nodes and the sentinels
	DownAfter time.Duration     // down-after-milliseconds
	Quick     bool              // shorten the timers with SENTINEL DEBUG
	Hostnames bool              // announce host names, which mock DNS servers resolve
	VirtualIP bool              // keep a virtual IP on the primary with a client-reconfig-script

	hostArgs func(host) []string // as in Plan
}

// Deployment is a primary and two replicas, monitored by three sentinels with quorum 2.
type Deployment struct {
	SentinelPlan
	Hosts []*Host // the first one starts as the primary

	c *Cluster // provides the log and the network; its Nodes has the node of each host
	// Nodes and sentinels have separate DNS servers, so that one can fail alone. Both are nil without Hostnames.
	nodeDNS, sentinelDNS *resolver
}

// Host is a network namespace with a node and a sentinel.
type Host struct {
	Node     *Node
	Sentinel *Sentinel // nil on a host that Replace added

	host
	announced string // the host name or the IP address that others know it by
}

func (h *Host) String() string { return h.name }

// Deploy starts a deployment that lives until the end of the test. It returns when every sentinel knows all nodes and sentinels.
func Deploy(t testserver.TB, p SentinelPlan) *Deployment {
	t.Helper()
	d := &Deployment{SentinelPlan: p, c: newCluster(t, Plan{Server: p.Server, Apart: true})}
	for range 3 {
		d.addHost()
	}
	if p.Hostnames {
		d.nodeDNS, d.sentinelDNS = d.c.startResolver(d.Hosts[0].neighbor(1)), d.c.startResolver(d.Hosts[1].neighbor(1))
		for _, h := range d.Hosts {
			d.assignName(h, h.name+".test")
		}
	}
	primary := d.Hosts[0]
	d.startNode(primary)
	for _, h := range d.Hosts[1:] {
		d.startNode(h)
		h.Node.Do("REPLICAOF", primary.announced, strconv.Itoa(nodePort))
	}
	// Sentinels that start now find both replicas in their first INFO.
	d.c.until("replication", func() string { return replicationPending(primary, d.Hosts) })
	for _, h := range d.Hosts {
		d.startSentinel(h, primary)
	}
	d.AwaitStable(d.Hosts...)
	return d
}

func (d *Deployment) addHost() *Host {
	d.c.t.Helper()
	h, err := newHost()
	d.c.must(err)
	added := &Host{host: h, announced: h.addr}
	d.Hosts = append(d.Hosts, added)
	return added
}

func (d *Deployment) assignName(h *Host, name string) {
	h.announced = name
	d.nodeDNS.set(name, h.addr)
	d.sentinelDNS.set(name, h.addr)
}

// options creates the directory of a process on the host. The process uses dns, unless that is nil.
func (d *Deployment) options(h *Host, kind string, port int, dns *resolver) testserver.Options {
	d.c.t.Helper()
	opts := testserver.Options{Host: h.addr, Port: port, Inside: h.inside(), Dir: filepath.Join(d.c.dir, h.name+"-"+kind)}
	d.c.must(os.Mkdir(opts.Dir, 0o755))
	if dns != nil {
		opts.Inside = append(opts.Inside, dns.inside()...)
	}
	return opts
}

func (d *Deployment) start(opts testserver.Options) *Node {
	d.c.t.Helper()
	return &Node{Server: testserver.Start(d.c.t, d.Server, opts), Name: filepath.Base(opts.Dir), c: d.c}
}

// startNode starts an empty primary. It listens on all addresses of its host, which may include the virtual IP.
func (d *Deployment) startNode(h *Host) {
	d.c.t.Helper()
	opts := d.options(h, "node", nodePort, d.nodeDNS)
	opts.Args = []string{"--bind", "0.0.0.0", "--protected-mode", "no", "--repl-diskless-sync-delay", "0"}
	if d.Hostnames {
		opts.Args = append(opts.Args, "--replica-announce-ip", h.announced)
	}
	if d.hostArgs != nil {
		opts.Args = append(opts.Args, d.hostArgs(h.host)...)
	}
	h.Node = d.start(opts)
	d.c.Nodes = append(d.c.Nodes, h.Node)
}

// Isolate drops all packets between the host and the other hosts. Clients still reach it.
func (d *Deployment) Isolate(h *Host) {
	d.c.t.Helper()
	d.c.Isolate(h.Node)
}

// Heal ends the isolation.
func (d *Deployment) Heal() {
	d.c.t.Helper()
	d.c.Heal()
}

// Replace gives the name of a host to a new host with another address, and starts an empty primary there.
func (d *Deployment) Replace(old *Host) *Host {
	d.c.t.Helper()
	h := d.addHost()
	d.c.tell("%s moves from %s to %s", old.announced, old.addr, h.addr)
	d.assignName(h, old.announced)
	d.startNode(h)
	return h
}

// Others returns all hosts but one.
func (d *Deployment) Others(but *Host) []*Host {
	return slices.DeleteFunc(slices.Clone(d.Hosts), func(h *Host) bool { return h == but })
}

// AwaitStable waits until the sentinels of the hosts agree on a primary among them and see all of them as healthy, and the other nodes
// replicate that primary. It returns the host of the primary.
func (d *Deployment) AwaitStable(hosts ...*Host) (primary *Host) {
	d.c.t.Helper()
	d.c.until("stable deployment", func() string {
		primary = hosts[0].Sentinel.primaryAmong(hosts)
		if primary == nil {
			return fmt.Sprintf("%s names no primary among %v", hosts[0].Sentinel, hosts)
		}
		pending := replicationPending(primary, hosts)
		for _, h := range hosts {
			if pending == "" && h.Sentinel != nil {
				pending = h.Sentinel.viewPending(primary, hosts)
			}
		}
		return pending
	})
	d.c.tell("%v are stable with the primary on %s", hosts, primary)
	return primary
}

// replicationPending says which node does not have its role yet, or returns "".
func replicationPending(primary *Host, hosts []*Host) string {
	for _, h := range hosts {
		v, err := h.Node.ask(answerTime, "INFO", "replication")
		if err != nil {
			return err.Error()
		}
		ok := infoField(v.Str, "master_host") == primary.announced && infoField(v.Str, "master_link_status") == "up"
		if h == primary {
			ok = infoField(v.Str, "role") == "master"
		}
		if !ok {
			return fmt.Sprintf("the primary is on %s, but %s reports %q", primary, h.Node, v.Str)
		}
	}
	return ""
}

// pollInterval is the pause of a client between two questions to the sentinels.
const pollInterval = 10 * time.Millisecond

// FailoverTime kills the primary and returns the time until another node accepts a write. Like a client, it asks the sentinels in turn
// and writes only to the node that they name.
func (d *Deployment) FailoverTime(old *Host) time.Duration {
	d.c.t.Helper()
	survivors := d.Others(old)
	killed := time.Now()
	old.Node.Kill()
	var err error
	for turn := 0; time.Since(killed) < Patience; turn++ {
		if next := d.Hosts[turn%len(d.Hosts)].Sentinel.primaryAmong(survivors); next != nil {
			if _, err = next.Node.ask(answerTime, "SET", "failover", "done"); err == nil {
				took := time.Since(killed)
				d.c.tell("%s accepts a write after %s", next.Node, took.Round(time.Millisecond))
				return took
			}
		}
		time.Sleep(pollInterval)
	}
	d.c.t.Fatalf("no write within %s: %v", Patience, cmp.Or(err, fmt.Errorf("no sentinel names one of %v", survivors)))
	return 0
}
