package cli

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/replay"
	"clusternode/internal/admin/topology"
	"clusternode/internal/errtext"
	"clusternode/slots"
)

var restoreSubcommand = subcommand{
	name: "restore", args: "HOST:PORT", least: 1, most: 1,
	summary: "Restore an archive, a backup, RDB files or an AOF",
	description: `Reads a backup, RDB files, an AOF or a node's directory, and sends each key with
its TTL to the primary that owns its slot. The cluster may have any number of
nodes and may already hold keys. Function libraries are loaded into every
primary first. An AOF is replayed in memory, and needs space in TMPDIR.

With the URL of an archive, it restores the time --at, or else each slot's
latest point. That point is first rebuilt in TMPDIR, so a gap, a damaged object
or a wrong key changes nothing. A target that is in use keeps its settings and
users. The target may also be a standalone primary.

To recover a lost shard, use --slots with --missing-only. Each of them restores
only keys, and leaves libraries, users and settings alone. --missing-only keeps
existing keys, but brings back those that were deleted after the backup.

The files are verified beforehand, against backup.json if it exists. If a file
is damaged, missing or unlisted, nothing is changed. Without --missing-only or
--replace, the same holds if one of the keys exists, or a function library with
different code.

A backup's shared settings and users are added after the keys. The cluster
needs fixed voters and an authenticated bus for that. Without --replace, nothing
is changed if it has one of them with another value.

Tenants are matched by identity, and missing ones are created with the shared
state. --tenant restores one, also if it was removed, and changes no other. It
can take its data from --from-tenant, or from the files of a standalone server.

Expired keys are skipped. Data that the cluster cannot store is reported, and
the exit status is then 1: keys in databases that the cluster lacks (see
cluster-databases), libraries that fail to load, and values in an unsupported
encoding.`,
	example: "clusternode cluster restore 10.0.0.4:7000 --from /backups/monday --yes\n" +
		"clusternode cluster restore 7000 --from monday --slots 0-5460 --missing-only\n" +
		"clusternode cluster restore 7000 --from s3://backups/prod --at -10m --replace",
	options: []string{
		"from", "at", "lineage", "identity", "rename-command", "slots", "db", "match", "missing-only", "replace", "delete-extra", "shift-ttls",
		"tenant", "from-tenant", "skip-tenant", "map-db", "no-functions", "shared", "no-shared", "no-settings", "max-memory", "s3-endpoint", "s3-region", "yes",
	},
	means: map[string][2]string{
		"from":    {"DIR|URL", "archive, backup, directory of a node, AOF or RDB file"},
		"slots":   {"RANGES", "restore only these slots, such as 0-5460,6000"},
		"replace": {"", "overwrite keys, libraries, shared settings and users"},
	},
	run: runRestore,
}

func runRestore(s *session) (any, error) {
	if s.o.from == "" {
		return nil, topology.Usagef("--from DIR is required: specify a backup directory, an AOF, an RDB file or the URL of an archive")
	}
	if s.o.missingOnly && s.o.replace {
		return nil, topology.Usagef("--missing-only and --replace are mutually exclusive")
	}
	if s.o.restore.shared && s.o.noShared {
		return nil, topology.Usagef("--shared and --no-shared are mutually exclusive")
	}
	if s.o.restore.shared {
		if err := refuseOptions(s.used, "a restore with --shared", "slots", "db", "map-db", "match", "missing-only", "from-tenant"); err != nil {
			return nil, err
		}
	}
	if err := checkTenantOptions(&s.o); err != nil {
		return nil, err
	}
	selected, err := s.selectedSlots()
	if err != nil {
		return nil, err
	}
	r := s.o.restore
	result, err := s.restoreFromSource(backup.RestoreOptions{
		From: s.o.from, At: r.at, Selection: backup.Selection{Slots: selected, Databases: r.databases, Patterns: r.patterns},
		Replace: s.o.replace, MissingOnly: s.o.missingOnly, DeleteExtra: r.deleteExtra, ShiftTTLs: r.shiftTTLs,
		Shared: r.shared, NoShared: s.o.noShared, NoSettings: r.noSettings, MaxMemory: r.maxMemory,
		Scope: s.o.scope, SkipTenants: r.skipTenants, MapDatabases: s.o.databases, NoFunctions: s.o.noFunctions,
		Loader: replay.Loader{}, NewView: s.lookAtTarget, Progress: s.startProgress, Confirm: s.confirmRestore,
	})
	if result == nil {
		return nil, err
	}
	if err != nil {
		advice := s.resumeAdvice()
		if !r.at.IsZero() { // A relative time would be another point by then.
			advice += ". Use --at " + r.at.UTC().Format(time.RFC3339Nano)
		}
		return result, fmt.Errorf("%w\nRestored %s before the error. To resume, resolve it and %s", err, errtext.Count(result.Keys, "key"), advice)
	}
	s.out.okf("%s restored.", errtext.Count(result.Keys, "key"))
	if n := len(result.TenantsCreated); n > 0 {
		s.out.okf("%s created.", errtext.Count(n, "tenant"))
	}
	if result.SharedRestored && len(result.SharedLeftOut) == 0 {
		s.out.okf("The shared state is restored.")
	}
	return result, s.leftOut(result)
}

func checkTenantOptions(o *options) error {
	switch {
	case o.noFunctions && !o.scope.IntoTenant():
		return topology.Usagef("--no-functions requires --tenant")
	case o.restore.shared && o.scope.IntoTenant():
		return topology.Usagef("--shared and --tenant are mutually exclusive")
	case len(o.restore.skipTenants) > 0 && !o.scope.Whole():
		return topology.Usagef("--skip-tenant does not apply to a restore with --tenant or --from-tenant")
	case len(o.databases) > 0 && len(o.restore.databases) > 0:
		return topology.Usagef("--db and --map-db are mutually exclusive")
	}
	return nil
}

// restoreFromSource finds out what --from names, and restores it.
func (s *session) restoreFromSource(o backup.RestoreOptions) (*backup.RestoreResult, error) {
	if backup.IsURL(o.From) {
		a, err := s.openArchive(o.From)
		if err != nil {
			return nil, err
		}
		defer a.Store.Close()
		if o.Stored, err = backup.FindStored(s.Ctx, a.Store); err != nil {
			return nil, err
		}
		if o.Stored == nil {
			o.Archive = a
			return backup.Restore(&s.Access, o)
		}
		o.Stored.Step = s.out.startStep
	} else if err := refuseOptions(s.used, "a path", "s3-endpoint", "s3-region"); err != nil {
		return nil, err
	}
	const what = "a backup or a file. For an archive, specify its s3:// or file:// URL with --from"
	if err := refuseOptions(s.used, what, "at", "lineage", "identity", "rename-command"); err != nil {
		return nil, err
	}
	return backup.Restore(&s.Access, o)
}

func (s *session) confirmRestore(v *topology.View, keys, files int) error {
	source := "the archive"
	if files > 0 {
		source = errtext.Count(files, "file")
	}
	source, target := describeTenant(s.o.scope.FromTenant, source), "the target"
	if s.o.scope.IntoTenant() {
		source, target = source+" into tenant "+s.o.scope.Tenant, "that tenant"
	}
	question := "Restore %s from %s"
	if s.o.missingOnly {
		question = "Restore the missing ones of %s from %s, including those that were deleted since"
	}
	if s.o.restore.deleteExtra {
		question += ", and delete every other selected key of " + target
	}
	text := fmt.Sprintf(question+"?", errtext.Count(keys, "key"), source)
	// The autopilot may move slots at any time, and the restore follows them.
	if v.Nodes[0].Standalone() || v.Autopilot().Active() {
		return s.confirm(text)
	}
	return s.confirmFor(v, text)
}

// selectedSlots returns the ranges of --slots, or nil without that option.
func (s *session) selectedSlots() (*slots.Set, error) {
	if !s.given("slots") {
		return nil, nil
	}
	set, err := slots.ParseSet(strings.ReplaceAll(s.o.slots, ",", " "))
	if err != nil || set.Empty() {
		return nil, topology.Usagef("--slots: %q must be slots or ranges from 0 to %d, such as 0-5460,6000", s.o.slots, slots.Count-1)
	}
	return set, nil
}

func (s *session) resumeAdvice() string {
	switch {
	case s.o.replace, s.o.missingOnly:
		return "run the same command again"
	case s.given("slots"), s.given("db"), s.given("match"), s.o.scope.IntoTenant():
		return "add --missing-only"
	}
	return "add --missing-only, which restores the remaining keys. If libraries or the shared state are missing too, add --replace instead, which overwrites existing keys"
}

// leftOut tells what is not in the cluster.
func (s *session) leftOut(r *backup.RestoreResult) error {
	if r.Existing > 0 {
		s.out.sayf("Kept %s.", errtext.Count(r.Existing, "existing key"))
	}
	if r.Unselected > 0 {
		s.out.sayf("Skipped %s in other slots.", errtext.Count(r.Unselected, "key"))
	}
	if r.Unmatched > 0 {
		selection := "--db or --match"
		if !s.given("db") && !s.given("match") {
			selection = "the chosen tenants and databases"
		}
		s.out.sayf("Skipped %s outside %s.", errtext.Count(r.Unmatched, "key"), selection)
	}
	if r.OfRemoved > 0 {
		s.out.sayf("Skipped %s of tenants that the source had already removed.", errtext.Count(r.OfRemoved, "key"))
	}
	if s.o.restore.deleteExtra {
		s.out.sayf("Deleted %s.", errtext.Count(r.Deleted, "extra key"))
	}
	if r.Expired > 0 {
		s.out.sayf("Skipped %s.", errtext.Count(r.Expired, "expired key"))
	}
	if r.Strays > 0 {
		s.out.sayf("Skipped %s found in the file of a shard that did not own the slot.", errtext.Count(r.Strays, "key"))
	}
	var what []string
	add := func(n int, text string) {
		if n > 0 {
			what = append(what, text)
		}
	}
	add(r.Elsewhere, errtext.Count(r.Elsewhere, "key")+" outside database 0, in databases that the cluster lacks (see cluster-databases)")
	add(len(r.Refused), errtext.Count(len(r.Refused), "key")+" with values that these nodes cannot store: "+backup.SomeWithTypes(r.Refused, r.Types))
	add(len(r.Reduced), "the idempotency state and NACK marks of "+errtext.Count(len(r.Reduced), "stream")+", which these nodes do not support: "+backup.SomeOf(r.Reduced))
	add(len(r.Unlinked), "the compaction rules of time series in different slots (create destinations with the hash tag of their source, or restore into a pinned database): "+backup.SomeOf(r.Unlinked))
	add(len(r.LostRules), "compaction rules whose keys clients have changed (use TS.CREATERULE, or stop the writers and restore both keys with --replace; --json lists all): "+backup.SomeOf(r.LostRules))
	add(len(r.Libraries), "function libraries that were not loaded on every primary: "+backup.SomeOf(r.Libraries))
	add(len(r.SharedLeftOut), "shared values that the cluster has as local users, or got during the restore: "+backup.SomeOf(r.SharedLeftOut))
	add(len(r.IndexesLeftOut), "search indexes "+strings.Join(r.IndexesLeftOut, ", "))
	modules := "auxiliary data of modules: " + backup.SomeOf(r.Modules)
	if r.SkippedRedisSearch() {
		modules += " (if Redis had search indexes, create them again with FT.CREATE)"
	}
	add(len(r.Modules), modules)
	for _, name := range slices.Sorted(maps.Keys(r.Evicted)) {
		what = append(what, fmt.Sprintf("up to %s, which tenant %s has evicted meanwhile (raise its maxmemory or that of the nodes, and restore again with --missing-only)",
			errtext.Count(int(r.Evicted[name]), "key"), name))
	}
	if len(what) == 0 {
		return nil
	}
	return fmt.Errorf("not restored: %s", strings.Join(what, "; "))
}
