package local

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"clusternode/config"
	"clusternode/internal/netx/certgen"
)

// localOptions is the command line of local.
type localOptions struct {
	primaries  int
	replicas   int // of each primary
	port       int
	dir        string
	logLevel   string
	tls        bool
	directives []string // for every node, as arguments of redis-server

	sentinel     bool
	sentinelPort int // of the first sentinel

	proxy          bool
	proxyPort      int // of the first node
	proxyPortGiven bool

	tenants   []string // of --tenant
	search    bool
	all       bool
	passwords passwords

	// Derived from the directives by applyDirectives.
	host        string // IP address at which the nodes reach each other
	user        string // that creates the cluster and replicates; empty for the default user
	password    string
	metricsPort int // of the first node; 0 if disabled
	loops       int
	persistent  bool
	voters      int // cluster-voters

	dashboardHost string // IP address in the dashboard's URL
	dashboardPort int    // 0 if disabled
	clientCerts   bool   // TLS clients must present a certificate

	certs *certgen.Files // with --tls, once they are written
}

func Command() *cobra.Command {
	c := &cobra.Command{
		Use:   "local [option ...] [--directive value ...]",
		Short: "run a whole cluster in one process, for development",
		Long: `Runs a whole cluster in one process, on 127.0.0.1 unless --bind is given. The
nodes use consecutive ports, primaries first; the cluster bus uses each port +
10000. SHUTDOWN stops one node and Ctrl-C stops all of them.

Directives apply to every node. --metrics-port is the first of consecutive
ports. A relative --logfile is in each node's directory. Directives that control
the process (such as daemonize), the topology (cluster-seeds) or one node's
address (unixsocket) are refused.

One node serves the dashboard, on 127.0.0.1 unless --dashboard-bind is given.
Its port is --port + 20000, or --port - 20000 if that would exceed 65535.
--dashboard-port chooses another, and 0 turns the dashboard off. If the port is
in use, a free one is taken. When the node stops, another serves the same URL.

--all turns on what "clusternode init" does, except for the password and TLS:
the autopilot, synchronous replication, shared users, the proxy and search. The
autopilot chooses the primaries. If port 6379 is busy, the proxy takes another.

--tenant prints a URL that works like a private Redis server. It implies --proxy
and --cluster-voters 3, and generates a password for the default user unless one
is given. With --dir, the generated passwords are kept in passwords.json.

--search prepares the cluster for FT.CREATE. It implies --cluster-voters 3, and
generates a cluster-secret unless there is one or a password.

--value-compression compresses idle values in memory. Its "yes" is optional.

With --proxy, non-cluster clients connect to port 6379 of the first node, or to
the following ports of the others. Database 0 is sharded, and 1 to 15 are
pinned, unless --cluster-databases or --cluster-pinned-from is given. A --dir
with pinned databases needs the same options at every start.

With --cluster-voters 3, three fixed nodes vote instead of the primaries, so
that even one shard with two replicas fails over.

--requirepass also sets masterauth, and that password is the default for
cluster-secret. If --user or --aclfile restricts the default user, set
--masteruser and --masterauth to a user that may run CLUSTER, INFO, PSYNC,
REPLCONF and PING. That user creates the cluster and replicates.

With --sentinel, it runs a primary named mymaster, two replicas and three
sentinels instead of a cluster. The sentinels share the nodes' address,
password, TLS and log settings, and take the next metrics ports. Other
directives apply only to the nodes, and cluster and dashboard directives are
refused. With --dir, the last primary is the primary again after a restart.`,
		Example: "clusternode local --all\nclusternode local --dir data --maxmemory 100mb --requirepass secret\n" +
			"clusternode local --cluster-durability async\n" +
			"clusternode local --primaries 1 --replicas 2 --cluster-voters 3\n" +
			"clusternode local --tenant jobs --tenant cache\n" +
			"clusternode local --search\nclusternode local --proxy\nclusternode local --sentinel",
	}
	c.Flags().AddGoFlagSet(localFlags(new(localOptions)))
	return c
}

func localFlags(o *localOptions) *flag.FlagSet {
	f := flag.NewFlagSet("local", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.BoolVar(&o.all, "all", false, "turn on every feature of the recommended set-up that needs no password")
	f.IntVar(&o.primaries, "primaries", 3, "run `N` primaries")
	f.IntVar(&o.replicas, "replicas", 1, "run `N` replicas per primary")
	f.IntVar(&o.port, "port", 7000, "client `PORT` of the first node")
	f.StringVar(&o.dir, "dir", "", "keep the topology and append-only files in `DIR`; without it, all data is discarded on exit")
	f.BoolVar(&o.tls, "tls", false, "use only TLS, with a throwaway CA and certificate that are created at each start")
	f.BoolVar(&o.sentinel, "sentinel", false, "run one primary, its replicas (2 unless --replicas is given) and three sentinels")
	f.IntVar(&o.sentinelPort, "sentinel-port", 26379, "`PORT` of the first sentinel")
	f.BoolVar(&o.proxy, "proxy", false, "also serve non-cluster clients, with one sharded and 15 pinned databases")
	f.IntVar(&o.proxyPort, "proxy-port", 6379, "proxy `PORT` of the first node; implies --proxy")
	f.BoolVar(&o.search, "search", false, "set up the fixed voters and the secret that search needs")
	f.Func("tenant", "add the tenant `NAME` and print its URL; may be repeated", o.addTenant)
	f.StringVar(&o.logLevel, "loglevel", "warning", "log `LEVEL`: debug, verbose, notice, warning or nothing")
	return f
}

func parseLocal(args []string) (o localOptions, err error) {
	f := localFlags(&o)
	own, directives, err := splitDirectives(args, f)
	if err != nil {
		return o, err
	}
	if err := f.Parse(own); err != nil {
		return o, err
	}
	o.directives = directives
	given := map[string]bool{}
	f.Visit(func(option *flag.Flag) { given[option.Name] = true })
	switch {
	case f.NArg() > 0:
		err = fmt.Errorf("unknown argument %q", f.Arg(0))
	case o.sentinel:
		err = o.applySentinelOptions(given)
	case given["sentinel-port"]:
		err = errors.New("--sentinel-port needs --sentinel")
	case o.primaries < 1 || o.primaries > maxPrimaries:
		err = fmt.Errorf("--primaries must be between 1 and %d", maxPrimaries)
	case o.replicas < 0 || o.replicas > maxReplicas:
		err = fmt.Errorf("--replicas must be between 0 and %d", maxReplicas)
	case o.port < 1 || o.port > 65536-busOffset-o.nodes():
		err = fmt.Errorf("--port must be between 1 and %d, to leave room for all client and cluster bus ports", 65536-busOffset-o.nodes())
	}
	o.proxyPortGiven = given["proxy-port"]
	if err == nil {
		err = o.prepareAll()
	}
	if err == nil {
		err = o.prepareTenants()
	}
	if err == nil {
		err = o.prepareSearch()
	}
	if o.proxy = o.proxy || given["proxy-port"]; err == nil {
		err = o.checkProxyOptions()
	}
	return o, err
}

// applySentinelOptions sets the defaults of --sentinel and validates the other options.
func (o *localOptions) applySentinelOptions(given map[string]bool) error {
	if !given["primaries"] {
		o.primaries = 1
	}
	if !given["replicas"] {
		o.replicas = 2
	}
	switch {
	case o.primaries != 1:
		return errors.New("--sentinel runs one primary; remove --primaries")
	case o.replicas < 1 || o.replicas > maxReplicas:
		return fmt.Errorf("--replicas must be between 1 and %d with --sentinel", maxReplicas)
	case o.port < 1 || o.port > 65536-o.nodes():
		return fmt.Errorf("--port must be between 1 and %d, to leave room for all nodes", 65536-o.nodes())
	case o.sentinelPort < 1 || o.sentinelPort > 65536-localSentinels:
		return fmt.Errorf("--sentinel-port must be between 1 and %d, to leave room for all sentinels", 65536-localSentinels)
	case o.port < o.sentinelPort+localSentinels && o.sentinelPort < o.port+o.nodes():
		return fmt.Errorf("the ports of the nodes (%d-%d) and the sentinels (%d-%d) overlap; change --port or --sentinel-port",
			o.port, o.port+o.nodes()-1, o.sentinelPort, o.sentinelPort+localSentinels-1)
	}
	return nil
}

// splitDirectives separates the options in f, which may have one dash or two, from directives. A directive's values
// extend to the next option.
func splitDirectives(args []string, f *flag.FlagSet) (own, directives []string, err error) {
	isOwn := func(word string) bool {
		name, _, _ := strings.Cut(strings.TrimLeft(word, "-"), "=")
		return strings.HasPrefix(word, "-") && (f.Lookup(name) != nil || name == "h" || name == "help")
	}
	for len(args) > 0 {
		word := args[0]
		name, value, joined := strings.Cut(word, "=")
		if args = args[1:]; word == "--" || isOwn(word) || !strings.HasPrefix(word, "--") {
			own = append(own, word)
			if option := f.Lookup(strings.TrimLeft(name, "-")); !joined && len(args) > 0 && option != nil && !isSwitch(option) {
				own, args = append(own, args[0]), args[1:]
			}
			continue
		}
		name = strings.ToLower(name)
		switch {
		case config.Lookup(name[2:]) == nil && !slices.Contains([]string{"--include", "--rename-command", "--user", "--loadmodule"}, name):
			name, _, _ = strings.Cut(name, " ") // The rest may be a password.
			return nil, nil, fmt.Errorf("unknown option %s; see 'clusternode help local'", name)
		case joined:
		case name == "--save" && (len(args) == 0 || strings.HasPrefix(args[0], "-")):
			// As in redis-server, --save without a value disables snapshots.
		case name == "--value-compression" && (len(args) == 0 || strings.HasPrefix(args[0], "-")):
			value = "yes" // as in init, where it is a switch
		case len(args) == 0:
			return nil, nil, fmt.Errorf("%s needs a value", name)
		default:
			value, args = args[0], args[1:]
		}
		if name == "--include" || name == "--aclfile" && value != "" { // It would be relative to each node's directory.
			if value, err = filepath.Abs(value); err != nil {
				return nil, nil, err
			}
		}
		directives = append(directives, name+" "+config.Quote(value))
		for ; len(args) > 0 && !strings.HasPrefix(args[0], "--") && !isOwn(args[0]); args = args[1:] {
			directives[len(directives)-1] += " " + config.Quote(args[0])
		}
	}
	return own, directives, nil
}

// isSwitch reports whether an option takes no value.
func isSwitch(option *flag.Flag) bool {
	_, ok := option.Value.(interface{ IsBoolFlag() bool })
	return ok
}

// nodes returns the number of nodes. Their ports are consecutive: the primaries, then the first replica of each, and so on.
func (o *localOptions) nodes() int { return o.primaries * (1 + o.replicas) }

func (o *localOptions) sentinels() int {
	if o.sentinel {
		return localSentinels
	}
	return 0
}

// portOf returns the client port of a node. The sentinels are numbered after the nodes.
func (o *localOptions) portOf(node int) int {
	if node >= o.nodes() {
		return o.sentinelPort + node - o.nodes()
	}
	return o.port + node
}

func (o *localOptions) address(node int) string {
	return net.JoinHostPort(o.host, strconv.Itoa(o.portOf(node)))
}

// nodeConfig loads the configuration of one node.
func (o *localOptions) nodeConfig(port int, dir string, extra ...string) (cfg *config.Config, warnings []string, err error) {
	args := []string{
		"--port", strconv.Itoa(port), "--bind", localAddress, "--dir", dir,
		"--io-threads", "1", "--loglevel", o.logLevel, "--save", "",
		"--repl-diskless-sync-delay", "0", // all replicas connect at once
	}
	if !o.sentinel {
		args = append(args, "--cluster-enabled", "yes", "--cluster-config-file", nodesFile,
			"--dashboard-port", strconv.Itoa(defaultDashboardPort(o.port)), "--dashboard-bind", localAddress)
	}
	if o.dir != "" {
		args = append(args, "--appendonly", "yes")
	}
	if o.host != "" && o.host != localAddress { // Nodes learn each other's addresses from their connections.
		args = append(args, "--bind-source-addr", o.host)
	}
	if o.password != "" && !o.sentinel { // A password alone would leave the cluster bus open.
		args = append(args, "--cluster-secret", o.password)
	}
	args = slices.Concat(args, o.tlsDirectives(port), o.allDefaults(), o.seeds(), o.proxyDefaults(), o.tenantDefaults(), o.searchDefaults(), o.proxyDirectives(port), o.directives, extra)
	if o.password != "" {
		args = append(args, "--masterauth", o.password)
	}
	if o.metricsPort != 0 {
		args = append(args, "--metrics-port", strconv.Itoa(o.metricsPort+port-o.port))
	}
	cfg = config.New()
	warnings, err = cfg.Load(args, strings.NewReader(""))
	// A line number in the generated arguments would mean nothing to the user.
	if line, ok := errors.AsType[*config.FileError](err); ok && line.Source == "command line" {
		err = fmt.Errorf("--%s: %s", line.Directive, line.Reason)
	}
	return cfg, warnings, err
}

// refusal lists patterns of directives that local cannot apply.
type refusal struct{ reason, names string }

var refusedWithSentinel = []refusal{
	{"--sentinel runs no cluster", "cluster-* dashboard-* auto-failover-on-shutdown"},
	{"local sets up replication itself", "replicaof replica-announce-ip replica-announced"},
}

var refusedWithAll = []refusal{
	{"with --all, use the options --primaries and --replicas", "cluster-shards cluster-replicas"},
	{"--all forms the cluster with the autopilot", "cluster-autopilot"},
}

var refusedLocally = []refusal{
	{"use the options --port and --dir", "port dir"},
	{"use the option --tls", "tls-port tls-cluster tls-replication"},
	{"use the option --proxy-port, with --tls for TLS", "proxy-port proxy-tls-port"},
	{"local creates the cluster itself", "cluster-enabled cluster-config-file cluster-seeds cluster-shard-name"},
	{"it would apply to every node, and leave none for the data", "cluster-witness"},
	{"each node needs its own value", "unixsocket cluster-port cluster-listener cluster-announce-port cluster-announce-tls-port cluster-announce-bus-port replica-announce-port"},
	{"it applies only to a process that runs one node", "daemonize supervised pidfile set-proc-title proc-title-template " +
		"oom-score-adj oom-score-adj-values always-show-logo shutdown-on-sigint shutdown-on-sigterm"},
}

// applyDirectives validates the directives before any node starts, and derives the settings that depend on them.
// It examines a loaded configuration, so that it also covers included files.
func (o *localOptions) applyDirectives(stderr io.Writer) error {
	scratch, err := os.MkdirTemp("", "clusternode-check-") // Loading creates the log file.
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	plain := *o
	plain.directives = nil
	base, _, err := plain.nodeConfig(o.port, scratch)
	if err != nil {
		return err
	}
	cfg, warnings, err := o.nodeConfig(o.port, scratch)
	if err != nil {
		return err
	}
	refused := refusedLocally
	if o.all {
		refused = slices.Concat(refusedWithAll, refused)
	}
	if o.sentinel {
		refused = slices.Concat(refusedWithSentinel, refused)
	}
	for _, group := range refused {
		for pattern := range strings.FieldsSeq(group.names) {
			unchanged := base.Get(pattern)
			for _, p := range cfg.Get(pattern) {
				if !slices.Contains(unchanged, p) {
					return fmt.Errorf("cannot set %s: %s", p.Name, group.reason)
				}
			}
		}
	}
	if err := errors.Join(o.deriveCredentials(cfg), o.refuseOwnCertificates(cfg)); err != nil {
		return err
	}
	o.protectDefaultUser()
	o.metricsPort, o.loops = int(cfg.Int("metrics-port")), cfg.EventLoops()
	o.voters = int(cfg.Int("cluster-voters"))
	o.persistent = cfg.Bool("appendonly") || cfg.Get("save")[0].Value != ""
	ip, err := reachableIP("bind", cfg.Strings("bind"))
	switch {
	case err != nil:
		return err
	case !ip.IsLoopback() && o.password == "" && cfg.Bool("protected-mode"):
		return fmt.Errorf("protected mode refuses connections to %s; add --requirepass or --protected-mode no", ip)
	case o.hasTenants() && o.voters == 0:
		return errors.New("tenants need fixed voters; remove --cluster-voters 0")
	case o.search && o.voters == 0:
		return errors.New("search needs fixed voters; remove --cluster-voters 0")
	case o.voters > o.nodes():
		return fmt.Errorf("--cluster-voters %d needs at least %[1]d nodes, but the cluster would have %d; raise --replicas or --primaries", o.voters, o.nodes())
	case o.metricsPort+o.nodes()+o.sentinels() > 65536:
		return fmt.Errorf("--metrics-port must be at most %d, to leave room for all nodes", 65536-o.nodes()-o.sentinels())
	}
	o.host = ip.String()
	if err := o.deriveDashboard(cfg); err != nil {
		return err
	}
	for _, w := range warnings {
		fmt.Fprintln(stderr, "clusternode local:", w)
	}
	return nil
}

// reachableIP returns an address at which a node with this bind directive accepts connections.
func reachableIP(directive string, bind []string) (net.IP, error) {
	if len(bind) == 0 || bind[0] == "" {
		return nil, fmt.Errorf("%s needs an address, because local uses only TCP", directive)
	}
	// An address with a leading dash is optional, and may not exist.
	required := slices.IndexFunc(bind, func(a string) bool { return !strings.HasPrefix(a, "-") })
	switch host := strings.TrimPrefix(bind[max(required, 0)], "-"); host {
	case "*", "0.0.0.0":
		return net.ParseIP(localAddress), nil
	case "::*", "::":
		return net.IPv6loopback, nil
	default:
		addr, err := net.ResolveIPAddr("ip", host)
		if err != nil {
			return nil, fmt.Errorf("--%s: %w", directive, err)
		}
		return addr.IP, nil
	}
}
