package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"clusternode/config"
	"clusternode/internal/cpus"
	"clusternode/internal/redislog"
	"clusternode/server"
)

// localOptions are what the verb local takes.
type localOptions struct {
	primaries int
	replicas  int // of each primary
	port      int
	dir       string
	logLevel  string
}

const localUsage = `Usage: clusternode local [--primaries N] [--replicas N] [--port P] [--dir DIR]
                         [--loglevel LEVEL]

Runs a whole cluster on 127.0.0.1 in one process.

  --primaries N     number of primaries, at least 1 (default 3)
  --replicas N      number of replicas of each primary (default 1)
  --port P          client port of the first primary; the other primaries follow,
                    then the replicas, and the cluster bus uses each
                    port + 10000 (default 7000)
  --dir DIR         keep topology and data under DIR, so that a restart finds
                    them: every node writes what changes to an append-only
                    file there and syncs it each second; without --dir nothing
                    is kept, and a temporary folder is used and removed
  --loglevel LEVEL  what the nodes log to standard error: debug, verbose,
                    notice, warning (default warning)
`

const (
	nodesFile    = "nodes.conf" // of every node, in a folder named after its port
	busOffset    = 10000
	maxPrimaries = 100
	maxReplicas  = 5
	localAddress = "127.0.0.1"
)

func localFlags(o *localOptions) *flag.FlagSet {
	f := flag.NewFlagSet("local", flag.ContinueOnError)
	f.IntVar(&o.primaries, "primaries", 3, "")
	f.IntVar(&o.replicas, "replicas", 1, "")
	f.IntVar(&o.port, "port", 7000, "")
	f.StringVar(&o.dir, "dir", "", "")
	f.StringVar(&o.logLevel, "loglevel", "warning", "")
	return f
}

func parseLocal(args []string, stderr io.Writer) (o localOptions, err error) {
	f := localFlags(&o)
	f.SetOutput(stderr)
	f.Usage = func() { fmt.Fprint(stderr, localUsage) }
	if err := f.Parse(args); err != nil {
		return o, err
	}
	switch {
	case f.NArg() > 0:
		err = fmt.Errorf("unknown argument %q", f.Arg(0))
	case o.primaries < 1 || o.primaries > maxPrimaries:
		err = fmt.Errorf("--primaries must be between 1 and %d", maxPrimaries)
	case o.replicas < 0 || o.replicas > maxReplicas:
		err = fmt.Errorf("--replicas must be between 0 and %d", maxReplicas)
	case o.port < 1 || o.port+o.nodes()-1+busOffset > 65535:
		err = fmt.Errorf("--port must be between 1 and %d, so that all ports and the bus ports above exist", 65536-busOffset-o.nodes())
	}
	return o, err
}

// nodes is how many nodes there are. Their ports follow each other: the primaries
// come first, then one replica of each, then the second ones.
func (o *localOptions) nodes() int { return o.primaries * (1 + o.replicas) }

// runLocal is the verb local; it returns the exit status.
func runLocal(args []string, stdout, stderr io.Writer) int {
	o, err := parseLocal(args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}
	if err == nil {
		err = serveLocal(o, stdout, stderr)
	}
	if err != nil {
		fmt.Fprintf(stderr, "clusternode local: %v\n", err)
		return 1
	}
	return 0
}

// serveLocal runs the cluster until a signal comes.
func serveLocal(o localOptions, stdout, stderr io.Writer) error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	began := time.Now()
	c, err := startLocal(o, signals, stderr)
	if err != nil {
		return err
	}
	defer c.close()
	c.describe(stdout, time.Since(began))
	select {
	case <-signals:
		fmt.Fprintln(stdout, "stopping")
	case <-c.ended():
		fmt.Fprintln(stdout, "a node was shut down, stopping")
	}
	if o.dir == "" {
		return nil
	}
	return c.save(signals)
}

// save ends the nodes so that their data can be found again: the primaries first,
// which wait for their replicas, so that all have the same history. Another signal
// ends the wait, and what is not saved then is lost.
func (c *localCluster) save(signals <-chan os.Signal) error {
	var primaries, replicas []*server.Server
	for _, s := range c.nodes {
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
	o     localOptions
	dir   string
	nodes []*server.Server
	roles []localRole // of the nodes, when the cluster was ready
}

// startLocal starts the nodes and returns when the cluster is ok. A signal ends it.
func startLocal(o localOptions, signals <-chan os.Signal, stderr io.Writer) (*localCluster, error) {
	for i := range o.nodes() {
		for _, port := range []int{o.port + i, o.port + i + busOffset} {
			if err := portFree(port); err != nil {
				return nil, err
			}
		}
	}
	if err := fitsFolder(o); err != nil {
		return nil, err
	}
	c := &localCluster{o: o, dir: o.dir}
	if c.dir == "" {
		dir, err := os.MkdirTemp("", "clusternode-local-")
		if err != nil {
			return nil, err
		}
		c.dir = dir
	}
	runtime.GOMAXPROCS(max(cpus.Available(), o.nodes()+2))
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
		return fmt.Errorf("%s holds a cluster of nodes on the ports %v: start it with these (--port, --primaries, --replicas), or take another folder", o.dir, ports)
	}
	return nil
}

// portFree tries to listen on the port, so that one in use is named before
// anything is started.
func portFree(port int) error {
	ln, err := net.Listen("tcp", net.JoinHostPort(localAddress, strconv.Itoa(port)))
	if err != nil {
		what := "port"
		if port > busOffset {
			what = "port (a client port or, as client port + 10000, a cluster bus port)"
		}
		var errno syscall.Errno
		if errors.As(err, &errno) {
			err = errno
		}
		return fmt.Errorf("%s %d cannot be used: %w; choose others with --port", what, port, err)
	}
	return ln.Close()
}

func (c *localCluster) start(signals <-chan os.Signal, stderr io.Writer) error {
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
	return c.form()
}

func (c *localCluster) startNode(port int, stderr io.Writer) (*server.Server, error) {
	dir := filepath.Join(c.dir, strconv.Itoa(port))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	directives := []string{
		"--port", strconv.Itoa(port), "--bind", localAddress, "--dir", dir, "--cluster-enabled", "yes", "--cluster-config-file", nodesFile,
		"--io-threads", "1", "--loglevel", c.o.logLevel,
		"--repl-diskless-sync-delay", "0", // all replicas are there at once
		"--save", "",
		"--auto-failover-on-shutdown", "no", // all nodes stop together
	}
	if c.o.dir != "" {
		directives = append(directives, "--appendonly", "yes")
	}
	cfg := config.New()
	_, err := cfg.Load(directives, strings.NewReader(""))
	if err != nil {
		return nil, err
	}
	log := newLogger(cfg, stderr, strconv.Itoa(port))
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

// ended is closed when one of the nodes was shut down.
func (c *localCluster) ended() <-chan struct{} {
	done := make(chan struct{}, len(c.nodes))
	for _, s := range c.nodes {
		go func() {
			<-s.Done()
			done <- struct{}{}
		}()
	}
	return done
}

func (c *localCluster) close() {
	for _, s := range c.nodes {
		s.Close()
	}
	if c.o.dir == "" {
		_ = os.RemoveAll(c.dir) // a temporary folder: what is left is in the system's care
	}
}
