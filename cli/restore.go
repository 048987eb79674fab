package cli

import (
	"fmt"
	"strings"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/replay"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/slots"
)

var restoreSubcommand = subcommand{
	name: "restore", args: "HOST:PORT", least: 1, most: 1,
	summary: "Restore an archive, a backup, RDB files or an AOF",
	description: `Reads a backup, RDB files, an AOF or a node's directory, and sends each key with
its TTL to the primary that owns its slot. The cluster may have any number of
nodes and may already hold keys. Function libraries are loaded into every
primary first. An AOF is replayed in memory, and needs space in TMPDIR.

With an archive's URL or directory, it restores the time --at, or else each
slot's latest point. That point is first rebuilt in TMPDIR, so a gap, a damaged
object or a wrong key changes nothing. The target may also be a standalone
primary.

To recover a lost shard, use --slots with --missing-only. Each of them restores
only keys, and leaves libraries, users and settings alone. --missing-only keeps
existing keys, but brings back those that were deleted after the backup.

The files are verified beforehand, against backup.json if it exists. If a file
is damaged, missing or unlisted, nothing is changed. Without --missing-only,
--resume or --replace, the same holds if one of the keys exists, or a function
library with different code.

A new cluster also gets the source's shared settings, users and tenants. It
needs fixed voters and an authenticated bus for that. Without --replace, nothing
is changed if it has one of them with another value. A cluster that has keys,
shared users or tenants, or is the source itself, gets them only with --shared.

Tenants are matched by identity, and missing ones are created with the shared
state. --tenant restores one, also if it was removed, and changes no other. It
can take its data from --from-tenant, or from the files of a standalone server.

Each selected key is counted as restored, expired or skipped. After a failover
or restart of a primary, its keys are sent again. After evictions, all keys are
looked up, and the restore fails if one is absent. A failed restore prints the
command that resumes it at the same point, with --at SLOTS@TIME for each shard
if their times differ. --dry-run changes nothing, and exits with status 1 if the
restore would fail or would not fit into the memory limits.

Expired keys are skipped. A restore that restores nothing fails, unless the keys
already exist. Data that the cluster cannot store is reported, and the exit
status is then 1: keys in databases that the cluster lacks (see
cluster-databases), libraries that fail to load, and values in an unsupported
encoding.`,
	example: "clusternode cluster restore 10.0.0.4:7000 --from /backups/monday --yes\n" +
		"clusternode cluster restore 7000 --from monday --slots 0-5460 --missing-only\n" +
		"clusternode cluster restore 7000 --from s3://backups/prod --at -10m --replace",
	options: []string{
		"from", "at", "lineage", "identity", "rename-command", "slots", "db", "match", "missing-only", "replace", "resume", "delete-extra", "shift-ttls",
		"tenant", "from-tenant", "skip-tenant", "map-db", "no-functions", "shared", "no-shared", "no-settings", "max-memory", "s3-endpoint", "s3-region", "dry-run", "yes",
	},
	means: map[string][2]string{
		"from":    {"DIR|URL", "archive, backup, directory of a node, AOF or RDB file"},
		"slots":   {"RANGES", "restore only these slots, such as 0-5460,6000"},
		"dry-run": {"", "read everything, and report what would change and whether it fits"},
		"replace": {"", "overwrite what the target has of the restored data"},

		"no-functions": {"", "with --tenant, leave out the source's function libraries"},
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
	if s.o.restore.resume && s.o.replace {
		return nil, topology.Usagef("--resume and --replace are mutually exclusive")
	}
	if s.o.restore.shared && s.o.noShared {
		return nil, topology.Usagef("--shared and --no-shared are mutually exclusive")
	}
	if s.o.restore.shared {
		if err := refuseOptions(s.used, "a restore with --shared", "slots", "db", "map-db", "match", "missing-only"); err != nil {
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
		Replace: s.o.replace, MissingOnly: s.o.missingOnly, Resuming: r.resume, DeleteExtra: r.deleteExtra, ShiftTTLs: r.shiftTTLs,
		Shared: r.shared, NoShared: s.o.noShared, NoSettings: r.noSettings, MaxMemory: r.maxMemory,
		Scope: s.o.scope, SkipTenants: r.skipTenants, MapDatabases: s.o.databases, NoFunctions: s.o.noFunctions, DryRun: s.o.dryRun,
		Loader: replay.Loader{}, NewView: s.lookAtTarget, Progress: s.startProgress, Confirm: s.confirmRestore,
	})
	if result == nil {
		return nil, withAbsoluteTime(err, &s.o)
	}
	report := &restoreReport{RestoreResult: result, out: s.out, o: &s.o}
	if err != nil && !s.o.dryRun {
		args := resumeArguments(&s.o, s.target(), result)
		return report, report.failed(err, topology.CommandLine(s.Flags, "restore", args...))
	}
	if err != nil {
		return nil, err
	}
	return report, report.print()
}

func checkTenantOptions(o *options) error {
	switch {
	case o.noFunctions && !o.scope.IntoTenant():
		return topology.Usagef("--no-functions requires --tenant")
	case o.restore.shared && o.scope.IntoTenant():
		return topology.Usagef("--shared and --tenant are mutually exclusive")
	case o.restore.shared && o.scope.FromTenant != "" && o.scope.FromTenant != topology.NoTenant:
		return topology.Usagef("--from-tenant does not apply to a restore with --shared")
	case len(o.restore.skipTenants) > 0 && !o.scope.Whole():
		return topology.Usagef("--skip-tenant does not apply to a restore with --tenant or --from-tenant")
	case len(o.databases) > 0 && len(o.restore.databases) > 0:
		return topology.Usagef("--db and --map-db are mutually exclusive")
	}
	return nil
}

// restoreFromSource finds out what --from names, and restores it.
func (s *session) restoreFromSource(o backup.RestoreOptions) (_ *backup.RestoreResult, err error) {
	if o.From, err = backup.LocateSource(o.From); err != nil {
		return nil, err
	}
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
			a.SlotTimes = s.o.restore.slotTimes
			o.Archive = a
			return backup.Restore(&s.Access, o)
		}
		o.Stored.Step = s.out.startStep
	} else if err := refuseOptions(s.used, "a path", "s3-endpoint", "s3-region"); err != nil {
		return nil, err
	}
	const what = "a backup or a file. For an archive, specify its directory or its URL with --from"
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
	if s.o.missingOnly || s.o.restore.resume {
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
