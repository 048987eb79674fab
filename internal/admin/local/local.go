package local

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"clusternode/config"
	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/redislog"
	"clusternode/internal/sys/chans"
	"clusternode/internal/sys/cpus"
	"clusternode/internal/sys/filemode"
	"clusternode/server"
)

const (
	nodesFile    = "nodes.conf" // of every node, in a folder named after its port
	busOffset    = 10000
	maxPrimaries = 100
	maxReplicas  = 5
	localAddress = "127.0.0.1"
)

// Run is the verb local; it returns the exit status.
func Run(args []string, stdout, stderr io.Writer) int {
	o, err := parseLocal(args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(stdout, cmdhelp.Text(Command()))
		return 0
	}
	if err == nil {
		err = o.applyDirectives(stderr)
	}
	if err == nil {
		err = serveLocal(o, stdout, stderr)
	}
	if err != nil {
		fmt.Fprintf(stderr, "clusternode local: %s\n", safetext.Lines(err.Error()))
		return 1
	}
	return 0
}

// serveLocal runs the cluster until a signal arrives or all nodes have stopped.
func serveLocal(o localOptions, stdout, stderr io.Writer) error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	began := time.Now()
	log := &localLog{out: stderr}
	c, err := startLocal(o, signals, log)
	if err != nil {
		return err
	}
	defer c.close()
	if o.sentinel {
		c.describeSentinel(stdout, time.Since(began))
	} else {
		c.openDashboard(o.dashboardPort, stderr)
		c.describe(stdout, time.Since(began))
	}
	var failures error
	ended := c.ended()
	for running := len(c.nodes); running > 0; running-- {
		select {
		case i := <-ended:
			fmt.Fprintf(stdout, "Node %s has stopped; %s still running.\n", o.address(i), plural(running-1, "node is", "nodes are"))
			c.moveDashboard(i, stdout, stderr)
			c.describeProxyLoss(i, stdout)
			if err := c.nodes[i].Err(); err != nil {
				failures = errors.Join(failures, fmt.Errorf("node %s: %w", o.address(i), err))
			}
		case <-signals:
			fmt.Fprintln(stdout, "Stopping all nodes.")
			log.stopping.Store(true)
			if o.dir == "" {
				return failures
			}
			return errors.Join(failures, c.save(signals))
		}
	}
	return failures
}

// localLog is the log output of all nodes. While the cluster stops, it drops the warning that a replica cannot
// reconnect: the primaries are stopped first on purpose. Other warnings may report lost data, and are kept.
type localLog struct {
	out      io.Writer
	stopping atomic.Bool
}

func (l *localLog) Write(line []byte) (int, error) {
	if l.stopping.Load() && slices.ContainsFunc(reconnectWarnings, func(w string) bool { return bytes.Contains(line, []byte(w)) }) {
		return len(line), nil
	}
	return l.out.Write(line)
}

// reconnectWarnings are Redis' messages for a primary that refuses the connection or closes it during the handshake.
var reconnectWarnings = []string{
	"Error condition on socket for SYNC", "Sending command to master in replication handshake",
	"Failed to read response from the server", "Master did not respond to command during SYNC handshake",
	"Master did not reply to PSYNC",
	"Cannot connect to ", // from a sentinel
}

// save ends the nodes so that their data can be found again: the primaries first,
// which wait for their replicas, so that all have the same history. Another signal
// ends the wait, and what is not saved then is lost.
func (c *localCluster) save(signals <-chan os.Signal) error {
	for _, sentinel := range c.nodes[c.o.nodes():] { // They must not replace the primary while it saves.
		sentinel.Close()
	}
	var primaries, replicas []*server.Server
	for i, s := range c.nodes[:c.o.nodes()] {
		if chans.IsClosed(s.Done()) {
			continue
		}
		// All nodes stop, so the primaries keep their roles.
		if err := c.configs[i].Set([]config.Pair{{Name: "auto-failover-on-shutdown", Value: "no"}}, true); err != nil {
			return err
		}
		if s.Replica() {
			replicas = append(replicas, s)
		} else {
			primaries = append(primaries, s)
		}
	}
	saved := make(chan error, 1)
	go func() {
		err := shutdown(primaries)
		saved <- errors.Join(err, shutdown(replicas))
	}()
	select {
	case err := <-saved:
		return err
	case <-signals:
		return errors.New("stopped before all data was saved")
	}
}

// shutdown ends nodes as SHUTDOWN does. One that cannot save stays.
func shutdown(nodes []*server.Server) error {
	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, s := range nodes {
		all.Go(func() {
			if errs[i] = s.Shutdown(server.ShutdownFlags{}); errs[i] == nil {
				<-s.Done()
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// localCluster is a running cluster.
type localCluster struct {
	o       localOptions
	dir     string
	nodes   []*server.Server // followed by the sentinels, if any
	configs []*config.Config // of the nodes
	roles   []topology.Line  // of the nodes, when the cluster was ready
	voters  int              // fixed voters at that time
	primary localPrimary     // with --sentinel, at the start

	dashboard localDashboard
}

// startLocal starts the nodes and returns when the cluster is ok. A signal ends it.
func startLocal(o localOptions, signals <-chan os.Signal, stderr io.Writer) (*localCluster, error) {
	if o.all && !o.proxyPortGiven {
		o.avoidBusyProxyPorts()
	}
	if err := portsFree(o); err != nil {
		return nil, err
	}
	if err := fitsMode(o); err != nil {
		return nil, err
	}
	c := &localCluster{o: o, dir: o.dir}
	var err error
	if o.sentinel {
		c.primary, err = lastPrimary(o)
	} else {
		err = fitsFolder(o)
	}
	if err != nil {
		return nil, err
	}
	if c.dir == "" {
		dir, err := os.MkdirTemp("", "clusternode-local-")
		if err != nil {
			return nil, err
		}
		c.dir = dir
	}
	runtime.GOMAXPROCS(max(cpus.Available(), o.nodes()*o.loops+o.sentinels()+2))
	if err := c.start(signals, stderr); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

// fitsFolder refuses a folder that holds a cluster of other nodes: those that
// are missing would be waited for in vain.
func fitsFolder(o localOptions) error {
	if o.dir == "" {
		return nil
	}
	found, err := filepath.Glob(filepath.Join(o.dir, "*", nodesFile))
	if err != nil {
		return err
	}
	var ports, wanted []int
	for _, file := range found {
		if port, err := strconv.Atoi(filepath.Base(filepath.Dir(file))); err == nil {
			ports = append(ports, port)
		}
	}
	slices.Sort(ports)
	for i := range o.nodes() {
		wanted = append(wanted, o.port+i)
	}
	if len(ports) > 0 && !slices.Equal(ports, wanted) {
		return fmt.Errorf("%s holds a cluster of nodes on the ports %v: use matching --port, --primaries and --replicas, or another directory", o.dir, ports)
	}
	return nil
}

// portsFree checks the client, cluster bus, sentinel and proxy ports.
func portsFree(o localOptions) error {
	for i := range o.nodes() + o.sentinels() {
		ports, option := []int{o.portOf(i)}, "--port"
		switch {
		case !o.sentinel:
			ports, option = append(ports, o.portOf(i)+busOffset), fmt.Sprintf("--port (the cluster bus uses each port + %d)", busOffset)
		case i >= o.nodes():
			option = "--sentinel-port"
		}
		for _, port := range ports {
			if err := portFree(o.host, port, option); err != nil {
				return err
			}
		}
	}
	return o.proxyPortsFree()
}

// portFree tries to listen on the port, so that one in use is named before
// anything is started.
func portFree(host string, port int, option string) error {
	if _, err := probePort(host, port); err != nil {
		if errors.Is(err, syscall.EADDRNOTAVAIL) {
			return fmt.Errorf("cannot listen on %s: %w; choose another address with --bind", host, err)
		}
		return fmt.Errorf("cannot listen on port %d: %w; choose other ports with %s", port, err, option)
	}
	return nil
}

func (c *localCluster) start(signals <-chan os.Signal, stderr io.Writer) error {
	if c.o.tls {
		if err := c.writeCertificates(); err != nil {
			return err
		}
	}
	for i := range c.o.nodes() {
		s, err := c.startNode(c.o.port+i, stderr)
		if err != nil {
			return err
		}
		c.nodes = append(c.nodes, s)
	}
	for _, s := range c.nodes {
		select {
		case <-s.Loaded():
		case <-s.Done():
			return s.Err()
		case <-signals:
			return errors.New("stopped while data was being loaded")
		}
	}
	if c.o.sentinel {
		return c.o.explainAccess(c.formSentinel(stderr))
	}
	return c.o.explainAccess(c.form())
}

func (c *localCluster) startNode(port int, stderr io.Writer) (*server.Server, error) {
	dir := filepath.Join(c.dir, strconv.Itoa(port))
	if err := os.MkdirAll(dir, filemode.Dir); err != nil {
		return nil, err
	}
	// openDashboard chooses one node when the cluster is ready.
	cfg, _, err := c.o.nodeConfig(port, dir, append(c.replicaOf(port), "--dashboard-port", "0")...)
	if err != nil {
		return nil, err
	}
	c.configs = append(c.configs, cfg)
	log := redislog.FromSettings(cfg, stderr, strconv.Itoa(port))
	s, err := server.New(server.Options{Config: cfg, Log: log})
	if err != nil {
		return nil, fmt.Errorf("node on port %d: %w", port, err)
	}
	if !s.Replica() {
		log.SetRole(redislog.Primary)
	}
	s.Start()
	return s, nil
}

// ended delivers the index of each node that has stopped.
func (c *localCluster) ended() <-chan int {
	done := make(chan int, len(c.nodes))
	for i, s := range c.nodes {
		go func() {
			<-s.Done()
			done <- i
		}()
	}
	return done
}

func (c *localCluster) close() {
	for _, s := range slices.Backward(c.nodes) { // replicas first, so that they do not lose their primaries
		s.Close()
	}
	if c.o.dir == "" {
		_ = os.RemoveAll(c.dir) // a temporary folder: what is left is in the system's care
	}
}
