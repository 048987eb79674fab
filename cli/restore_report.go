package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"clusternode/internal/admin/backup"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/units"
)

// restoreReport prints the result of a restore, and is its JSON.
type restoreReport struct {
	*backup.RestoreResult
	ResumeCommand string `json:"resume_command,omitempty"`

	out *printer
	o   *options
}

// sum accounts for the selected keys.
func (r *restoreReport) sum() string {
	restored := "restored"
	if r.DryRun != nil {
		restored = "to restore"
	}
	text := fmt.Sprintf("%s selected: %d %s, %d expired, %d skipped", errtext.Count(r.Selected, "key"), r.Keys, restored, r.Expired, r.Skipped)
	if r.Absent > 0 {
		text += fmt.Sprintf(", %d absent", r.Absent)
	}
	if r.Remaining > 0 {
		text += fmt.Sprintf(", %d remaining", r.Remaining)
	}
	return text + "."
}

// failed adds the sum and the command that resumes the restore to its error.
func (r *restoreReport) failed(err error, command string) error {
	r.ResumeCommand = strings.TrimSpace(command)
	state := r.sum()
	if r.Deleted > 0 {
		state += fmt.Sprintf(" Deleted %s.", errtext.Count(r.Deleted, "extra key"))
	}
	return fmt.Errorf("%w\n%s\nTo resume, resolve the error and run:%s", err, state, command)
}

// print reports a restore or a dry run that has reached its end.
func (r *restoreReport) print() error {
	var empty error
	if why := r.whyNoKey(); why != "" && r.Selected == 0 && r.changesMoreThanKeys() {
		r.Warnings = append(r.Warnings, "The restore includes no key, because "+why+".")
	} else if why != "" {
		empty = errors.New("the restore includes no key, because " + why)
	}
	r.out.sayf("%s", r.sum())
	r.printSkipped()
	var err error
	if r.DryRun != nil {
		err = r.printForecast(empty)
	} else {
		r.printRestored()
		err = errors.Join(empty, r.leftOut())
	}
	for _, text := range r.Warnings {
		r.out.warnAlways(text)
	}
	return err
}

// whyNoKey explains a source that has no key to restore, or returns "". leftOut reports keys that the target refuses.
func (r *restoreReport) whyNoKey() string {
	switch r.Selected {
	case 0:
		return "the source is empty at this point, or the options exclude all of its keys. " +
			"Check --from and the selection, and for an archive also --at and --lineage"
	case r.Expired:
		return "all selected keys have expired. " +
			"Unless the source is an AOF, --shift-ttls gives them the TTLs that they had in the source"
	}
	return ""
}

func (r *restoreReport) changesMoreThanKeys() bool {
	return r.SearchRestored || r.Deleted+len(r.LibrariesLoaded)+len(r.TenantsCreated)+len(r.SharedChanged) > 0
}

func (r *restoreReport) printRestored() {
	if r.Keys > 0 {
		r.out.okf("%s restored.", errtext.Count(r.Keys, "key"))
	} else if r.Existing > 0 {
		r.out.okf("0 keys restored, because the target already has them.")
	}
	if n := len(r.TenantsCreated); n > 0 {
		r.out.okf("%s created.", errtext.Count(n, "tenant"))
	}
	if r.SharedRestored && len(r.SharedLeftOut) == 0 {
		r.out.okf("The shared state is restored.")
	}
}

// printForecast returns an error if the real restore would fail or would not fit. empty may be nil.
func (r *restoreReport) printForecast(empty error) error {
	f := r.DryRun
	r.out.sayf("Would create %s and replace %d.", errtext.Count(f.Created, "key"), f.Replaced)
	list := func(action string, names []string) {
		if len(names) > 0 {
			r.out.sayf("Would %s (%d): %s", action, len(names), backup.SomeOf(names))
		}
	}
	list("load function libraries", r.LibrariesLoaded)
	list("create tenants", r.TenantsCreated)
	list("set shared values", r.SharedChanged)
	if r.Indexes > 0 {
		r.out.sayf("Would restore search indexes (%d). The estimate does not include their memory.", r.Indexes)
	}
	var problems []error
	for _, text := range f.Conflicts {
		problems = append(problems, errors.New(text))
	}
	var rows [][]string
	var saving int64
	for _, m := range f.Memory {
		saving += m.Saving
		limit, fits := "none", "yes"
		if m.Limit > 0 {
			limit = units.FormatSize(m.Limit)
		}
		if !m.Fits {
			fits = "no"
			owner := m.Node
			if m.Tenant != "" {
				owner = "tenant " + m.Tenant + " on " + m.Node
			}
			problems = append(problems, fmt.Errorf("the data does not fit: %s uses %s and would use about %s, but its limit is %s. Raise its maxmemory, or delete other keys",
				owner, units.FormatSize(m.Used), units.FormatSize(m.After), limit))
		}
		rows = append(rows, []string{m.Node, cmp.Or(m.Tenant, "-"), units.FormatSize(m.Used), units.FormatSize(m.After), limit, fits})
	}
	r.out.table("PRIMARY TENANT USED ESTIMATED LIMIT FITS", rows)
	if saving > 0 {
		r.out.sayf("The estimates for the primaries assume that value-compression saves %s.", units.FormatSize(saving))
	}
	if err := errors.Join(append(problems, empty, r.leftOut())...); err != nil {
		return fmt.Errorf("the dry run has changed nothing, and found these problems:\n%w", err)
	}
	r.out.okf("The dry run found no problem. Nothing was changed.")
	return nil
}

// tell prints a sentence that begins with did, or in a dry run with would.
func (r *restoreReport) tell(did, would, format string, args ...any) {
	if r.DryRun != nil {
		did = would
	}
	r.out.sayf("%s %s", did, fmt.Sprintf(format, args...))
}

// printSkipped explains the keys that were left out on purpose.
func (r *restoreReport) printSkipped() {
	if r.Existing > 0 {
		r.tell("Kept", "Would keep", "%s.", errtext.Count(r.Existing, "existing key"))
	}
	if r.Unselected > 0 {
		r.tell("Skipped", "Would skip", "%s in other slots.", errtext.Count(r.Unselected, "key"))
	}
	if r.Unmatched > 0 {
		selection := "--db or --match"
		if r.o.restore.databases == nil && r.o.restore.patterns == nil {
			selection = "the chosen tenants and databases"
		}
		r.tell("Skipped", "Would skip", "%s outside %s.", errtext.Count(r.Unmatched, "key"), selection)
	}
	if r.OfRemoved > 0 {
		r.tell("Skipped", "Would skip", "%s of tenants that the source had already removed.", errtext.Count(r.OfRemoved, "key"))
	}
	if r.o.restore.deleteExtra {
		r.tell("Deleted", "Would delete", "%s.", errtext.Count(r.Deleted, "extra key"))
	}
	if r.Expired > 0 {
		r.tell("Skipped", "Would skip", "%s.", errtext.Count(r.Expired, "expired key"))
	}
	if r.Strays > 0 {
		r.tell("Skipped", "Would skip", "%s found in the file of a shard that did not own the slot.", errtext.Count(r.Strays, "key"))
	}
}

// leftOut returns an error for what the target cannot store.
func (r *restoreReport) leftOut() error {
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
	if len(what) == 0 {
		return nil
	}
	return fmt.Errorf("not restored: %s", strings.Join(what, "; "))
}
