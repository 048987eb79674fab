package cli

import (
	"fmt"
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
	summary: "Restore a backup, RDB files or an AOF into a cluster",
	description: `Reads a backup, RDB files, an AOF or a node's directory, and sends each key with
its TTL to the primary that owns its slot. The cluster may have any number of
nodes and may already hold keys. Function libraries are loaded into every
primary first. An AOF is replayed in memory, and needs space in TMPDIR.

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

Expired keys are skipped. Data that the cluster cannot store is reported, and
the exit status is then 1: keys in databases that the cluster lacks (see
cluster-databases), libraries that fail to load, and values in an unsupported
encoding.`,
	example: "clusternode cluster restore 10.0.0.4:7000 --from /backups/monday --yes\n" +
		"clusternode cluster restore 7000 --from monday --slots 0-5460 --missing-only",
	options: []string{"from", "slots", "missing-only", "replace", "no-shared", "yes"},
	means: map[string][2]string{
		"from":    {"DIR", "backup, directory of a node, AOF or RDB file"},
		"slots":   {"RANGES", "restore only these slots, such as 0-5460,6000"},
		"replace": {"", "overwrite keys, libraries, shared settings and users"},
	},
	run: runRestore,
}

func runRestore(s *session) (any, error) {
	if s.o.from == "" {
		return nil, topology.Usagef("--from DIR is required: specify a backup directory, an AOF or an RDB file")
	}
	if s.o.missingOnly && s.o.replace {
		return nil, topology.Usagef("--missing-only and --replace are mutually exclusive")
	}
	selected, err := s.selectedSlots()
	if err != nil {
		return nil, err
	}
	question := "Restore %s from %s?"
	if s.o.missingOnly {
		question = "Restore the missing ones of %s from %s, including those that were deleted since?"
	}
	result, err := backup.Restore(&s.Access, backup.RestoreOptions{
		Slots: selected, MissingOnly: s.o.missingOnly, Loader: replay.Loader{},
		From: s.o.from, Replace: s.o.replace, NoShared: s.o.noShared, NewView: s.lookBetweenSteps, Progress: s.startProgress,
		Confirm: func(v *topology.View, keys, files int) error {
			text := fmt.Sprintf(question, errtext.Count(keys, "key"), errtext.Count(files, "file"))
			if v.Autopilot().Active() { // It may move slots at any time, and the restore follows them.
				return s.confirm(text)
			}
			return s.confirmFor(v, text)
		},
	})
	if result == nil {
		return nil, err
	}
	if err != nil {
		return result, fmt.Errorf("%w\nRestored %s before the error. To resume, resolve it and %s", err, errtext.Count(result.Keys, "key"), s.resumeAdvice())
	}
	s.out.okf("%s restored.", errtext.Count(result.Keys, "key"))
	if result.SharedRestored && len(result.SharedLeftOut) == 0 {
		s.out.okf("The shared state is restored.")
	}
	return result, s.leftOut(result)
}

// lookBetweenSteps is lookServed, but waits while a step of the autopilot may be why the nodes disagree.
func (s *session) lookBetweenSteps() (v *topology.View, err error) {
	const limit = 10 * time.Second
	_ = s.Await(limit, func() error { // The outcome is in v and err.
		if v != nil {
			v.Close()
		}
		if v, err = s.Look(s.target()); err != nil || !v.Autopilot().Active() || len(v.LostPrimaries()) > 0 {
			return nil
		}
		return v.Disagreement()
	})
	if err != nil {
		return nil, err
	}
	if err := s.served(v); err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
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
	case s.given("slots"):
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
	add(len(r.Libraries), "function libraries that were not loaded on every primary: "+backup.SomeOf(r.Libraries))
	add(len(r.SharedLeftOut), "shared values that the cluster has as local users, or got during the restore: "+backup.SomeOf(r.SharedLeftOut))
	add(len(r.Modules), "auxiliary data of modules: "+backup.SomeOf(r.Modules))
	if len(what) == 0 {
		return nil
	}
	return fmt.Errorf("not restored: %s", strings.Join(what, "; "))
}
