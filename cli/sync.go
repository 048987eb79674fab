package cli

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/datasync"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
)

var syncSubcommand = subcommand{
	name: "sync", args: "HOST:PORT", least: 1, most: 1,
	summary: "Copy a running cluster or server, and replicate its writes",
	description: `Copies the keys, TTLs and function libraries of the source into the empty
cluster at HOST:PORT, and then replicates its writes until interrupted. Either
side may be Redis, Valkey or clusternode, with any number of shards. It
continues after lost connections and failovers. It fails if the source is
resharded, or if a client writes to the copied databases of the target.

If the source withholds PSYNC, as managed services do, or is older than Redis
7.0, sync copies with SCAN and copies changed keys again. --rate limits the
load on the source; each KiB of a value counts as one more key.

With --cutover it asks again when the target has caught up. Then it pauses
writes on the source, applies the last ones, and says when to switch clients.
Without PSYNC, it compares all keys during the pause, and estimates that time
first. If the source withholds CLIENT PAUSE, you must stop its writers.
--yes answers both questions, so the cutover starts without further notice.

If all databases have moved and the source allows CONFIG SET, it then refuses
writes, until allow-writes or a sync back. Otherwise sync keeps running until
after the pause, and fails when a client writes to the source's copied data.

Without --cutover, stop the source's writers and then interrupt sync. It copies
their last writes before it exits. Without PSYNC, that takes one more pass.

--map-db 0=1 copies only database 0, into database 1 of the target, which may
be pinned. The target keeps its other databases and function libraries.

--tenant copies into one tenant, and --from-tenant out of one. Other tenants
are not affected.

Before it copies, it checks the target's memory and the commands that the
cutover needs. If it is killed, the next sync restores the target's settings.

The source's data is buffered in $TMPDIR. The --from-* options apply to the
source, and the other connection options to the target.`,
	example: "clusternode cluster sync 10.0.0.4:7000 --from old.example:6379 --cutover",
	options: slices.Concat([]string{
		"from", "cutover", "pause", "watch-source", "method", "rate", "enable-notifications", "map-db", "tenant",
		"from-tenant", "no-functions", "allow-missing-indexes", "replace", "yes",
	}, sourceOptions),
	means: map[string][2]string{
		"from":    {"HOST:PORT", "any node of the source cluster, or a standalone primary"},
		"replace": {"", "delete the keys and function libraries that the target has"},
		"rate":    {"KEYS", fmt.Sprintf("keys to read per second from each shard; 0 for no limit (default %d)", datasync.DefaultRate)},
		"yes":     {"", "do not ask before the copy or the cutover"},
	},
	run: runSync,
}

// syncOptions say how sync reads the source.
type syncOptions struct {
	method        datasync.Method
	notifications bool
	watchSource   *time.Duration
}

func setWatchSource(o *options, v string) error {
	o.sync.watchSource = new(time.Duration)
	if v == "0" {
		return nil
	}
	return millisecondsTo(func(o *options) *time.Duration { return o.sync.watchSource })(o, v)
}

func setMethod(o *options, v string) error {
	o.sync.method = datasync.Method(strings.ToLower(v))
	if o.sync.method != datasync.PSYNC && o.sync.method != datasync.Scan {
		return fmt.Errorf("%q must be psync or scan", v)
	}
	return nil
}

// noRateLimit is the value of --rate 0.
const noRateLimit = math.MaxInt32

func setRate(o *options, v string) error {
	err := numberTo(0, func(o *options) *int { return &o.rate })(o, v)
	o.rate = min(cmp.Or(o.rate, noRateLimit), noRateLimit)
	return err
}

func syncRate(given int) int {
	if given == noRateLimit {
		return 0
	}
	return cmp.Or(given, datasync.DefaultRate)
}

const syncAgain = "To start again, run sync with --replace."

func runSync(s *session) (any, error) {
	switch {
	case s.o.from == "":
		return nil, topology.Usagef("--from HOST:PORT is required: specify a node of the source")
	case s.o.pause != 0 && !s.o.cutover:
		return nil, topology.Usagef("--pause requires --cutover")
	case s.o.sync.watchSource != nil && !s.o.cutover:
		return nil, topology.Usagef("--watch-source requires --cutover")
	}
	sourceWho, err := s.o.sourceCredentials()
	if err != nil {
		return nil, err
	}
	report := &syncReport{out: s.out, readLine: s.readLine}
	y := datasync.New(&s.Access, datasync.Options{
		Source: s.o.from, Target: s.args[0], SourceWho: sourceWho, Replace: s.o.replace, Databases: s.o.databases,
		Scope: s.o.scope, NoFunctions: s.o.noFunctions, AllowMissingIndexes: s.o.allowMissingIndexes,
		Method: s.o.sync.method, Rate: syncRate(s.o.rate), EnableNotifications: s.o.sync.notifications,
		AskAgain: s.out.terminal && !s.o.yes, WatchSource: s.o.sync.watchSource,
		Cutover: s.o.cutover, Confirmed: s.o.yes, Pause: cmp.Or(s.o.pause, time.Minute),
		Retries: s.retries, Settings: s.settings, ExplainSource: explainSourceSide, ExplainSourceReply: explainSource,
	}, report)
	defer y.Close()
	report.syncer = y
	if err := s.confirmSync(y, sourceWho, report); err != nil {
		return nil, err
	}
	if s.out.json {
		for _, text := range y.Warnings() {
			report.Notice(text)
		}
	}
	cutover, err := y.Run()
	switch {
	case err != nil:
		report.failed(err)
	case cutover != nil:
		report.cutover(describeTenant(s.o.scope.Tenant, s.args[0]), cutover, allowWritesCommand(&s.o, s.std.Getenv))
		if !cutover.WatchEnds.IsZero() {
			err = report.watchSource(cutover)
		}
	case s.o.cutover:
		report.stopped("Stopped without a cutover, so the target may lack the last writes. " + syncAgain)
	default:
		report.stopped("Stopped. The target has every write from before the interrupt, and gets no later ones. " +
			syncAgain)
	}
	return nil, err
}

// confirmSync checks both sides and asks before the copy.
func (s *session) confirmSync(y *datasync.Syncer, sourceWho client.Credentials, report *syncReport) error {
	confirmed := false
	confirm := func(keys, existing int) error {
		for _, text := range syncWarnings(&s.Access, &s.o, s.args[0], sourceWho) {
			report.Notice(text)
		}
		question := fmt.Sprintf("Copy %s from %s to %s", errtext.Count(keys, "key"),
			describeTenant(s.o.scope.FromTenant, s.o.from), describeTenant(s.o.scope.Tenant, s.args[0]))
		if existing > 0 {
			question += fmt.Sprintf(", and delete its %s", errtext.Count(existing, "key"))
		}
		confirmed = true
		return s.confirm(question + "?")
	}
	keys, existing, err := y.Prepare(confirm)
	if err == nil && !confirmed {
		err = confirm(keys, existing)
	}
	if err != nil || !s.asked {
		return err
	}
	return y.Recheck()
}
