package cli

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/encoding/units"
	"clusternode/internal/overview"
)

// options are all that subcommands take; each subcommand names those that it reads.
type options struct {
	who                    client.Credentials
	tls                    tlsOptions
	askPass                bool
	quiet, json, yes, help bool
	typed                  []typedOption // in the order of the command line
	endOfOptions           bool          // the command line has --

	profile string         // its path, or ""
	loaded  *loadedProfile // nil without a profile

	replicas      int    // of each primary
	durability    string // for cluster-durability; "": as the nodes are configured
	ifNeeded      bool   // a cluster that is there already is fine
	strays        bool   // look for keys that are not where their slot is
	onlyPrimaries bool
	onlyReplicas  bool
	oneNode       bool
	asReplica     bool
	primary       string
	keyByKey      bool
	drain         bool

	maxLag time.Duration // of a region switch

	force, takeover bool
	unreachableToo  bool // slots of primaries that do not answer may be given away

	from, to  string
	slots     string   // a number for reshard, ranges for restore
	by        string   // what is shared out, see measures
	weights   []string // NODE=WEIGHT
	useEmpty  bool
	threshold float64 // percent
	dryRun    bool
	drill     bool          // the nodes to promote are copies
	timeout   time.Duration // of each step of one MIGRATE
	pipeline  int           // keys in one MIGRATE
	replace   bool
	reset     bool
	unset     []string
	noShared  bool

	missingOnly bool
	winner      string // of verify --repair

	s3Endpoint, s3Region string

	ttlTolerance time.Duration // of compare
	databases    topology.DatabaseMap
	scope        topology.Scope
	noFunctions  bool

	allowMissingIndexes bool

	count      int  // refreshes or rows; 0: the default
	byDuration bool // the order of slowlog
	eventKinds []overview.EventKind

	monitor time.Duration // how long assess watches MONITOR
	rate    int           // keys per second

	move        bool               // import deletes the keys on the source
	fromWho     client.Credentials // of the server that import reads
	fromAskPass bool
	fromTLS     tlsOptions

	cutover bool
	pause   time.Duration // of writes on the source, at the cutover
	sync    syncOptions

	shards               int
	balance              string
	remove               []string
	noWait, waitToShrink bool
	initial              bool
	installedMarker      string

	sharded        bool
	tenantSettings []string // names and values
	exceptTenants  []string

	exec           string
	skip           []string
	discardUnsaved bool

	rotate  rotateOptions
	restore restoreOptions
}

func defaults(getenv func(string) string) options {
	return options{profile: getenv(profileVariable), who: client.Credentials{Password: getenv("REDISCLI_AUTH"), Advise: explain}, fromWho: client.Credentials{Advise: explain}, timeout: time.Minute, pipeline: 100, threshold: 2, maxLag: defaultMaxLag, by: "slots"}
}

// has reports whether the command line has an option.
func (o *options) has(name string) bool {
	return slices.ContainsFunc(o.typed, func(t typedOption) bool { return t.name == name })
}

// option is one word of the command line. Every name is accepted with the prefix --cluster-, too, as redis-cli has it.
type option struct {
	names []string // ours first; a name of one letter has one dash
	arg   string   // what its argument is called, "" for a switch
	help  string
	set   func(o *options, value string) error
}

func flagTo(field func(o *options) *bool) func(*options, string) error {
	return func(o *options, _ string) error {
		*field(o) = true
		return nil
	}
}

func textTo(field func(o *options) *string) func(*options, string) error {
	return func(o *options, v string) error {
		*field(o) = v
		return nil
	}
}

// nameTo refuses an empty name. An unset shell variable would otherwise select the whole cluster.
func nameTo(field func(o *options) *string) func(*options, string) error {
	return func(o *options, v string) error {
		if *field(o) = v; v == "" {
			return errors.New("the name is empty")
		}
		return nil
	}
}

// numberTo takes whole numbers from least on.
func numberTo(least int, field func(o *options) *int) func(*options, string) error {
	return func(o *options, v string) error {
		n, err := strconv.Atoi(v)
		if err != nil || n < least {
			return fmt.Errorf("%q must be an integer of at least %d", v, least)
		}
		*field(o) = n
		return nil
	}
}

func millisecondsTo(field func(o *options) *time.Duration) func(*options, string) error {
	return func(o *options, v string) error {
		n, ok := parseMilliseconds(v)
		if !ok || n < 1 {
			return fmt.Errorf("%q must be a positive number of milliseconds, or a duration such as 30s", v)
		}
		*field(o) = time.Duration(n) * time.Millisecond
		return nil
	}
}

// parseMilliseconds reads a number of milliseconds, or a duration such as 30s, which it rounds up.
func parseMilliseconds(text string) (int, bool) {
	if d, ok := units.ParseDuration(text); ok {
		milliseconds := math.Ceil(float64(d) / float64(time.Millisecond))
		return int(min(milliseconds, math.MaxInt32)), milliseconds <= math.MaxInt32
	}
	n, err := strconv.Atoi(text)
	return n, err == nil
}

func setThreshold(o *options, v string) (err error) {
	if o.threshold, err = strconv.ParseFloat(v, 64); err != nil || !(o.threshold >= 0 && o.threshold <= 100) {
		return fmt.Errorf("%q must be a percentage from 0 to 100", v)
	}
	return nil
}

// everySubcommand are the options that all subcommands take.
var everySubcommand = []string{"profile", "pass", "user", "askpass", "tls", "cacert", "cert", "key", "sni", "insecure", "quiet", "json", "help"}

// anySubcommand are options that subcommands accept without listing them, as redis-cli does: there is nothing to ask, or it is done in any case.
var anySubcommand = []string{"yes", "search-multiple-owners"}

var optionTable = []option{
	{[]string{"profile"}, "FILE", "the cluster's addresses, login and TLS files (default: $CLUSTERNODE_PROFILE)", textTo(func(o *options) *string { return &o.profile })},
	{[]string{"pass", "a"}, "PASSWORD", "password; prefer the REDISCLI_AUTH environment variable", textTo(func(o *options) *string { return &o.who.Password })},
	{[]string{"user"}, "NAME", "ACL user name", textTo(func(o *options) *string { return &o.who.User })},
	{[]string{"askpass"}, "", "read the password from standard input", flagTo(func(o *options) *bool { return &o.askPass })},
	{[]string{"tls"}, "", "connect with TLS", flagTo(func(o *options) *bool { return &o.tls.on })},
	{[]string{"cacert"}, "FILE", "CA certificates (default: the system's)", textTo(func(o *options) *string { return &o.tls.cacert })},
	{[]string{"cert"}, "FILE", "client certificate", textTo(func(o *options) *string { return &o.tls.cert })},
	{[]string{"key"}, "FILE", "private key of the client certificate", textTo(func(o *options) *string { return &o.tls.key })},
	{[]string{"sni"}, "NAME", "TLS server name indication", textTo(func(o *options) *string { return &o.tls.sni })},
	{[]string{"insecure"}, "", "skip certificate verification", flagTo(func(o *options) *bool { return &o.tls.insecure })},
	{[]string{"quiet", "q"}, "", "print problems only", flagTo(func(o *options) *bool { return &o.quiet })},
	{[]string{"json"}, "", "print the result as JSON", flagTo(func(o *options) *bool { return &o.json })},
	{[]string{"help", "h"}, "", "print this help", flagTo(func(o *options) *bool { return &o.help })},
	{[]string{"yes", "y"}, "", "do not ask for confirmation", flagTo(func(o *options) *bool { return &o.yes })},
	{[]string{"replicas"}, "N", "replicas per primary (default 0)", numberTo(0, func(o *options) *int { return &o.replicas })},
	{[]string{"search-multiple-owners"}, "", "also find keys on nodes that do not own their slot", flagTo(func(o *options) *bool { return &o.strays })},
	{[]string{"durability"}, "MODE", "sync or async (default: sync, except for a cache)",
		textTo(func(o *options) *string { return &o.durability })},
	{[]string{"if-needed"}, "", "if the cluster already exists, only wait until its state is ok", flagTo(func(o *options) *bool { return &o.ifNeeded })},
	{[]string{"only-primaries", "only-masters"}, "", "run on primaries only", flagTo(func(o *options) *bool { return &o.onlyPrimaries })},
	{[]string{"from"}, "NODE,...", "source primaries, or \"all\"", textTo(func(o *options) *string { return &o.from })},
	{[]string{"to"}, "NODE", "target primary", textTo(func(o *options) *string { return &o.to })},
	{[]string{"slots"}, "N", "number of slots to migrate", textTo(func(o *options) *string { return &o.slots })},
	{[]string{"missing-only"}, "", "restore only the keys that do not exist", flagTo(func(o *options) *bool { return &o.missingOnly })},
	{[]string{"s3-endpoint"}, "URL", "address of an S3-compatible server (default: AWS_ENDPOINT_URL, or AWS)", textTo(func(o *options) *string { return &o.s3Endpoint })},
	{[]string{"s3-region"}, "NAME", "region of the bucket (default: AWS_REGION)", textTo(func(o *options) *string { return &o.s3Region })},
	{[]string{"at"}, "TIME", "point of the archive: RFC 3339, Unix seconds, an age such as '10m ago', before:TIME, or latest", setAt},
	{[]string{"since"}, "TIME", "where flushes begins to search (default -1h)", setSince},
	{[]string{"kind"}, "KINDS", "show only events of these kinds, such as flush,user", setKinds},
	{[]string{"lineage"}, "ID", "which cluster's archive to use, if the URL has several", textTo(func(o *options) *string { return &o.restore.lineage })},
	{[]string{"identity"}, "FILE", "private keys of an encrypted archive; may be repeated", addIdentity},
	{[]string{"rename-command"}, "OLD=NEW", "a rename-command directive of the archive's nodes; may be repeated", addRename},
	{[]string{"max-memory"}, "SIZE", "bound on this tool's memory, such as 256mb", setMaxMemory},
	{[]string{"db"}, "N,...", "restore only these databases", addDatabases},
	{[]string{"match", "pattern"}, "PATTERN", "restore only the keys that match; may be repeated", addPattern},
	{[]string{"delete-extra"}, "", "delete the selected keys that did not exist at the restore point", flagTo(func(o *options) *bool { return &o.restore.deleteExtra })},
	{[]string{"shift-ttls"}, "", "give keys and hash fields the TTLs that they had at the restore point", flagTo(func(o *options) *bool { return &o.restore.shiftTTLs })},
	{[]string{"shared"}, "", "restore users, tenants and settings even if the target is in use",
		flagTo(func(o *options) *bool { return &o.restore.shared })},
	{[]string{"by"}, "METRIC", "what to balance: slots (default), keys, memory or load", setMeasure},
	{[]string{"weight"}, "NODE=WEIGHT ...", "relative share of a primary (default 1)", func(o *options, v string) error {
		o.weights = append(o.weights, strings.Split(v, ",")...)
		return nil
	}},
	{[]string{"use-empty-primaries", "use-empty-masters"}, "", "include primaries that have no slots", flagTo(func(o *options) *bool { return &o.useEmpty })},
	{[]string{"threshold"}, "PERCENT", "tolerated imbalance (default 2)", setThreshold},
	{[]string{"dry-run", "simulate"}, "", "print the plan without changing anything", flagTo(func(o *options) *bool { return &o.dryRun })},
	{[]string{"drill"}, "", "promote copies of the standbys, which then leave the original's archive alone",
		flagTo(func(o *options) *bool { return &o.drill })},
	{[]string{"timeout"}, "MILLISECONDS", "timeout of each migration step (default 60000)", millisecondsTo(func(o *options) *time.Duration { return &o.timeout })},
	{[]string{"pipeline"}, "N", "keys per MIGRATE command (default 100)", numberTo(1, func(o *options) *int { return &o.pipeline })},
	{[]string{"replace"}, "", "overwrite keys that exist on the target", flagTo(func(o *options) *bool { return &o.replace })},
	{[]string{"copy"}, "", "keep the keys on the source (default)", func(*options, string) error { return nil }},
	{[]string{"move"}, "", "delete the keys on the source when the target has saved them",
		flagTo(func(o *options) *bool { return &o.move })},
	{[]string{"from-pass"}, "PASSWORD", "password of the source", textTo(func(o *options) *string { return &o.fromWho.Password })},
	{[]string{"from-user"}, "NAME", "ACL user of the source", textTo(func(o *options) *string { return &o.fromWho.User })},
	{[]string{"from-askpass"}, "", "read the source's password from standard input", flagTo(func(o *options) *bool { return &o.fromAskPass })},
	{[]string{"from-tls"}, "", "connect to the source with TLS", flagTo(func(o *options) *bool { return &o.fromTLS.on })},
	{[]string{"from-cacert"}, "FILE", "CA certificates for the source (default: the system's)", textTo(func(o *options) *string { return &o.fromTLS.cacert })},
	{[]string{"from-cert"}, "FILE", "client certificate for the source", textTo(func(o *options) *string { return &o.fromTLS.cert })},
	{[]string{"from-key"}, "FILE", "private key of that certificate", textTo(func(o *options) *string { return &o.fromTLS.key })},
	{[]string{"from-sni"}, "NAME", "TLS server name indication for the source", textTo(func(o *options) *string { return &o.fromTLS.sni })},
	{[]string{"from-insecure"}, "", "skip verification of the source's certificates", flagTo(func(o *options) *bool { return &o.fromTLS.insecure })},
	{[]string{"cutover"}, "", "when the target has caught up, pause writes on the source and finish", flagTo(func(o *options) *bool { return &o.cutover })},
	{[]string{"pause"}, "MILLISECONDS", "how long --cutover pauses writes (default 60000)", millisecondsTo(func(o *options) *time.Duration { return &o.pause })},
	{[]string{"watch-source"}, "DURATION",
		"fail if the source runs a write within this time after the pause; " +
			"0 for no watch (default 10s unless it refuses writes)",
		setWatchSource},
	{[]string{"method"}, "METHOD", "psync or scan (default: psync if the source allows it)", setMethod},
	{[]string{"enable-notifications"}, "", "let sync set the source's notify-keyspace-events while it runs", flagTo(func(o *options) *bool { return &o.sync.notifications })},
	{[]string{"replica", "slave"}, "", "add the node as a replica", flagTo(func(o *options) *bool { return &o.asReplica })},
	{[]string{"primary-id", "master-id"}, "NODE", "primary to replicate (default: the one with the fewest replicas)", textTo(func(o *options) *string { return &o.primary })},
	{[]string{"key-by-key"}, "", "migrate with MIGRATE, not atomically; a full target may evict keys", flagTo(func(o *options) *bool { return &o.keyByKey })},
	{[]string{"drain"}, "", "first migrate its slots to the other primaries", flagTo(func(o *options) *bool { return &o.drain })},
	{[]string{"force"}, "", "fail over without the primary; needs a majority of the voters", flagTo(func(o *options) *bool { return &o.force })},
	{[]string{"takeover"}, "", "fail over without an election, for when most primaries are down", flagTo(func(o *options) *bool { return &o.takeover })},
	{[]string{"max-lag"}, "MILLISECONDS", "lag above which a switch is refused (default 5000)", millisecondsTo(func(o *options) *time.Duration { return &o.maxLag })},
	{[]string{"repair"}, "WINNER", "give this node's data to the nodes of its shard that differ from it", nameTo(func(o *options) *string { return &o.winner })},
	{[]string{"fix-with-unreachable-primaries", "fix-with-unreachable-masters"}, "", "reassign the slots of unreachable primaries", flagTo(func(o *options) *bool { return &o.unreachableToo })},
	{[]string{"ttl-tolerance"}, "MILLISECONDS", "accepted difference between the TTLs of a key (default: none)", millisecondsTo(func(o *options) *time.Duration { return &o.ttlTolerance })},
	{[]string{"map-db"}, "SOURCE=TARGET", "use only this database, which has another number on the target; may be repeated", func(o *options, v string) error { return o.databases.Add(v) }},
	{[]string{"tenant"}, "NAME", "use only this tenant; \"default\" means the databases of no tenant", nameTo(func(o *options) *string { return &o.scope.Tenant })},
	{[]string{"from-tenant"}, "NAME", "tenant of the source, if it differs from --tenant", nameTo(func(o *options) *string { return &o.scope.FromTenant })},
	{[]string{"skip-tenant"}, "NAME,...", "leave out these tenants of the source", addSkippedTenants},
	{[]string{"no-functions"}, "", "leave out the source's function libraries", flagTo(func(o *options) *bool { return &o.noFunctions })},
	{[]string{"allow-missing-indexes"}, "", "succeed even if a search index cannot be copied", flagTo(func(o *options) *bool { return &o.allowMissingIndexes })},
	{[]string{"monitor"}, "MILLISECONDS", "watch MONITOR for this long, such as 60s, to find commands across slots", millisecondsTo(func(o *options) *time.Duration { return &o.monitor })},
	{[]string{"rate"}, "KEYS", "read at most this many keys per second", setRate},
	{[]string{"count"}, "N", "exit after N refreshes", numberTo(1, func(o *options) *int { return &o.count })},
	{[]string{"sort"}, "ORDER", "time (default) or duration", setSort},
	{[]string{"shards"}, "N", "number of shards", numberTo(1, func(o *options) *int { return &o.shards })},
	{[]string{"balance"}, "METRIC", "what to balance: slots, memory or load", setBalance},
	{[]string{"remove"}, "NODE", "retire this name, ID or HOST:PORT; may be repeated", func(o *options, v string) error {
		o.remove = append(o.remove, v)
		return nil
	}},
	{[]string{"no-wait"}, "", "return when the goal is set", flagTo(func(o *options) *bool { return &o.noWait })},
	{[]string{"wait-only-to-shrink"}, "", "as --no-wait, unless nodes retire", flagTo(func(o *options) *bool { return &o.waitToShrink })},
	{[]string{"initial"}, "", "wait up to --timeout for the cluster to start, and refuse a size with fewer nodes", flagTo(func(o *options) *bool { return &o.initial })},
	{[]string{"installed-marker"}, "FILE", "do nothing if this file is missing and HOST:PORT is unreachable", textTo(func(o *options) *string { return &o.installedMarker })},
	{[]string{"unset"}, "NAME", "unset this setting even with --reset; may be repeated", func(o *options, v string) error {
		o.unset = append(o.unset, v)
		return nil
	}},
	{[]string{"no-shared"}, "", "leave out the shared settings and users", flagTo(func(o *options) *bool { return &o.noShared })},
	{[]string{"resume"}, "", "finish a failed restore, and overwrite nothing", flagTo(func(o *options) *bool { return &o.restore.resume })},
	{[]string{"no-settings"}, "", "leave out the shared settings, but not the users", flagTo(func(o *options) *bool { return &o.restore.noSettings })},
	{[]string{"reset"}, "", "give the other shared settings their default values", flagTo(func(o *options) *bool { return &o.reset })},
	{[]string{"exec"}, "COMMAND", "shell command that restarts one node", textTo(func(o *options) *string { return &o.exec })},
	{[]string{"skip"}, "NODE,...", "leave out these nodes, to continue a run that stopped", func(o *options, v string) error {
		o.skip = append(o.skip, strings.Split(v, ",")...)
		return nil
	}},
	{[]string{"discard-unsaved"}, "", "accept the loss of users, libraries and settings that exist only in memory",
		flagTo(func(o *options) *bool { return &o.discardUnsaved })},
	{[]string{"new-file"}, "FILE", "read the new value from this file; - is standard input", textTo(func(o *options) *string { return &o.rotate.file })},
	{[]string{"finish"}, "", "switch to the new value and remove the old one", flagTo(func(o *options) *bool { return &o.rotate.finish })},
	{[]string{"no-save"}, "", "do not write the nodes' files; print what to save there", flagTo(func(o *options) *bool { return &o.rotate.noSave })},
	{[]string{"sharded"}, "", "spread the tenant over all shards (default: one slot)", flagTo(func(o *options) *bool { return &o.sharded })},
	tenantSetting("maxmemory", "SIZE", "memory limit over all shards, such as 1gb"),
	tenantSetting("maxmemory-policy", "POLICY", "eviction policy (default noeviction)"),
	tenantSetting("maxclients", "N", "limit of connections"),
	tenantSetting("rate-limit", "N", "limit of commands per second"),
	tenantSetting("script-time-limit", "MS",
		`milliseconds after which a script is ended, or "default": 5000, and 60000 once it has written`),
	tenantSetting("notify-keyspace-events", "FLAGS", "keyspace notifications; the tenant can change them"),
	tenantSetting("managed-by", "NAME", "the tool that keeps the list of these tenants, such as helm"),
	{[]string{"except"}, "NAME", "do not lock this tenant; may be repeated", addExceptedTenant},
	{[]string{"one-node"}, "", "run only on the node at HOST:PORT", flagTo(func(o *options) *bool { return &o.oneNode })},
	{[]string{"only-replicas"}, "", "run on replicas only", flagTo(func(o *options) *bool { return &o.onlyReplicas })},
}

func findOption(name string) *option {
	for i := range optionTable {
		for _, n := range optionTable[i].names {
			if n == name {
				return &optionTable[i]
			}
		}
	}
	return nil
}

// spelling is how help and errors write the option.
func (p *option) spelling() string {
	text := "--" + p.names[0]
	for _, n := range p.names[1:] {
		if len(n) == 1 {
			text = "-" + n + ", " + text
		}
	}
	if p.arg != "" {
		text += " " + p.arg
	}
	return text
}

// optionName takes the dashes and redis-cli's prefix away; ok is false for words that are no options.
func optionName(word string) (name string, ok bool) {
	if name, ok = strings.CutPrefix(word, "--"); ok {
		return strings.TrimPrefix(name, "cluster-"), name != ""
	}
	name, ok = strings.CutPrefix(word, "-")
	return name, ok && len(name) == 1 && (name[0] < '0' || name[0] > '9')
}

// restOfAge returns the following words that complete an unquoted age, as in --at 10 minutes ago.
func restOfAge(value string, following []string) []string {
	words := following[:slices.Index(following, "ago")+1]
	first := value[strings.LastIndexAny(value, ":@")+1:] // after before: or SLOTS@
	if _, ok := units.ParseAge(first + " " + strings.Join(words, " ")); !ok {
		return nil
	}
	return words
}

// parseArgs sorts the command line into options and other words. Options may stand anywhere, before the subcommand, too, as they do with
// redis-cli. The command of the subcommand call keeps its own: there only words with the prefix --cluster- are options.
func parseArgs(args []string, o *options) (words []string, used []*option, err error) {
	for i := 0; i < len(args); i++ {
		name, isOption := optionName(args[i])
		inCommand := strings.HasPrefix(args[i], "-") && inCallCommand(words, o)
		if !isOption || inCommand && !strings.HasPrefix(args[i], "--cluster-") {
			if args[i] == "--" && !inCommand {
				o.endOfOptions = true
				return append(words, args[i+1:]...), used, nil
			}
			words = append(words, args[i])
			continue
		}
		name, value, joined := strings.Cut(name, "=")
		p := findOption(name)
		shown := args[i]
		if joined && (p == nil || safetext.SuggestsSecret(name)) {
			shown = strings.TrimSuffix(shown, "="+value) // The value may be a password.
		}
		switch {
		case p == nil:
			return nil, nil, topology.Usagef("unknown option %s", shown)
		case p.arg == "" && joined:
			return nil, nil, topology.Usagef("%s takes no value", shown)
		case p.arg != "" && !joined:
			if i++; i == len(args) {
				return nil, nil, topology.Usagef("%s needs a value: %s", args[i-1], p.spelling())
			}
			value = args[i]
		}
		if p.names[0] == "at" || p.names[0] == "since" {
			more := restOfAge(value, args[i+1:])
			value = strings.Join(append([]string{value}, more...), " ")
			i += len(more)
		}
		if err := p.set(o, value); err != nil {
			return nil, nil, topology.Usagef("--%s: %v", name, err)
		}
		used = append(used, p)
		o.typed = append(o.typed, typedOption{p.names[0], value, p.arg != ""})
		if p.names[0] == "weight" { // redis-cli takes a list of words
			for ; i+1 < len(args) && strings.Contains(args[i+1], "=") && !strings.HasPrefix(args[i+1], "-"); i++ {
				o.weights = append(o.weights, args[i+1])
				o.typed = append(o.typed, typedOption{"weight", args[i+1], true})
			}
		}
	}
	return words, used, nil
}
