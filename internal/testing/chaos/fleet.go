package chaos

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"clusternode/internal/testing/testserver"
)

const (
	fleetName     = "nodes.example.com"
	fleetPassword = "fleet-password"
	probePort     = "9121"
)

// fleetFile is the configuration that the README shows.
const fleetFile = `cluster-enabled yes
cluster-autopilot yes
cluster-shards 3
cluster-replicas 1
cluster-seeds "` + fleetName + `:6379"
cluster-secret fleet-secret-of-the-cluster-bus
requirepass ` + fleetPassword + `
masterauth ` + fleetPassword + `
appendonly yes
`

// Fleet is a set of numbered nodes with the autopilot. Like a pod, a node keeps its name and its directory, and gets a
// new host at each start. One DNS name has the addresses of all that run.
type Fleet struct {
	c   *Cluster
	dns *resolver

	pods map[int]*testserver.Server

	mu    sync.Mutex
	hosts map[int]string // the addresses in DNS
}

// NewFleet returns a fleet without nodes. args are more directives.
func NewFleet(t testserver.TB, bin testserver.Binary, args ...string) *Fleet {
	t.Helper()
	f := &Fleet{c: newCluster(t, Plan{Server: bin, Args: args}), pods: map[int]*testserver.Server{}, hosts: map[int]string{}}
	h, err := newHost()
	f.c.must(err)
	f.dns = f.c.startResolver(h.neighbor(1))
	f.c.must(os.WriteFile(filepath.Join(f.c.dir, "fleet.conf"), []byte(fleetFile), 0o600))
	return f
}

func (f *Fleet) dir(pod int) string { return filepath.Join(f.c.dir, fmt.Sprint("pod-", pod)) }

// publish sets a node's address in DNS, or removes it.
func (f *Fleet) publish(pod int, addr string) {
	f.mu.Lock()
	if f.hosts[pod] = addr; addr == "" {
		delete(f.hosts, pod)
	}
	f.mu.Unlock()
	f.dns.set(fleetName, f.addresses()...)
}

func (f *Fleet) addresses() (all []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, addr := range f.hosts {
		all = append(all, addr)
	}
	slices.Sort(all)
	return all
}

// Start starts nodes, with synchronous replication.
func (f *Fleet) Start(pods ...int) {
	f.c.t.Helper()
	for _, pod := range pods {
		h, err := newHost()
		f.c.must(err)
		f.c.must(os.MkdirAll(f.volume(pod), 0o755))
		f.publish(pod, h.addr)
		f.pods[pod] = f.launch(pod, f.dir(pod), h)
		f.c.tell("pod-%d starts at %s", pod, h.addr)
	}
}

// launch starts a process with a node's name. dir has its log and its volume.
func (f *Fleet) launch(pod int, dir string, h host) *testserver.Server {
	f.c.t.Helper()
	return testserver.Start(f.c.t, f.c.Server, testserver.Options{
		Host: h.addr, Port: nodePort, Dir: dir, Inside: append(h.inside(), f.dns.inside()...),
		Args: append([]string{
			"--include", filepath.Join(f.c.dir, "fleet.conf"), "--cluster-announce-human-nodename", filepath.Base(f.dir(pod)),
			"--cluster-durability", "sync", "--cluster-node-timeout", "2000", "--metrics-port", probePort, "--dir", volumeIn(dir),
		}, f.c.Args...),
	})
}

// Stop sends SIGTERM to nodes, one after the other.
func (f *Fleet) Stop(pods ...int) {
	f.c.t.Helper()
	for _, pod := range pods {
		f.c.must(f.pods[pod].Stop(Patience))
		f.remove(pod)
	}
}

// Kill is kill -9.
func (f *Fleet) Kill(pods ...int) {
	for _, pod := range pods {
		f.pods[pod].Crash()
		f.remove(pod)
	}
}

func (f *Fleet) remove(pod int) {
	delete(f.pods, pod)
	f.publish(pod, "")
	f.c.tell("pod-%d is gone", pod)
}

func dialFleet(addr string, timeout time.Duration) (*testserver.Conn, error) {
	conn, err := testserver.DialWithin(addr, timeout)
	if err != nil {
		return nil, err
	}
	if _, err = conn.Do("AUTH", fleetPassword); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// Ask returns the text of a node's reply, or of the error.
func (f *Fleet) Ask(pod int, args ...string) string {
	conn, err := dialFleet(f.pods[pod].Addr, answerTime)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	v, err := conn.Do(args...)
	if err != nil {
		return err.Error()
	}
	return v.Str
}

// awaitAll waits until missing returns "" for every running node.
func (f *Fleet) awaitAll(what string, missing func(pod int) string) {
	f.c.t.Helper()
	f.c.until(what, func() string {
		for pod := range f.pods {
			if why := missing(pod); why != "" {
				return fmt.Sprintf("pod-%d: %s", pod, why)
			}
		}
		return ""
	})
	f.c.tell("%s", what)
}

// AwaitServing waits until every node has cluster_state ok.
func (f *Fleet) AwaitServing() {
	f.c.t.Helper()
	f.awaitAll("all nodes serve", func(pod int) string { return differs(f.Ask(pod, "CLUSTER", "INFO"), "cluster_state", "ok") })
}

// AwaitReady waits until /readyz succeeds on every node.
func (f *Fleet) AwaitReady() {
	f.c.t.Helper()
	client := http.Client{Timeout: answerTime, Transport: &http.Transport{DisableKeepAlives: true}}
	f.awaitAll("all nodes are ready", func(pod int) string {
		host, _, _ := net.SplitHostPort(f.pods[pod].Addr)
		response, err := client.Get("http://" + net.JoinHostPort(host, probePort) + "/readyz")
		if err != nil {
			return err.Error()
		}
		defer response.Body.Close()
		if body, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusOK {
			return response.Status + " " + string(body)
		}
		return ""
	})
}

// AwaitIdle waits until the autopilot has nothing to do, and the members are the running nodes, in so many shards.
func (f *Fleet) AwaitIdle(shards int) {
	f.c.t.Helper()
	f.awaitAll("the autopilot is idle", func(pod int) string {
		info, state := f.Ask(pod, "CLUSTER", "INFO"), f.Ask(pod, "INFO", "cluster")
		return differs(info, "cluster_size", strconv.Itoa(shards)) + f.membersDiffer(pod) +
			differs(state, "cluster_autopilot_state", "idle") + infoField(state, "cluster_autopilot_waits_for")
	})
}

// membersDiffer returns "" if the pod has as many members as there are running nodes, and otherwise its list.
func (f *Fleet) membersDiffer(pod int) string {
	if err := testserver.CheckMembers(f.Ask(pod, "CLUSTER", "NODES"), len(f.pods)); err != nil {
		return err.Error()
	}
	return ""
}

func differs(info, field, want string) string {
	if got := infoField(info, field); got != want {
		return fmt.Sprintf("%s is %q. ", field, got)
	}
	return ""
}

// Scale runs `clusternode cluster scale` on the first node.
func (f *Fleet) Scale(args ...string) {
	f.c.t.Helper()
	command := exec.Command(f.c.Server.Path, append([]string{"cluster", "scale", f.pods[0].Addr, "--yes"}, args...)...)
	command.Env = append(os.Environ(), "REDISCLI_AUTH="+fleetPassword)
	if out, err := command.CombinedOutput(); err != nil {
		f.c.t.Fatalf("scale %q: %v\n%s", args, err, out)
	}
	f.c.tell("scale %q has returned", args)
}
