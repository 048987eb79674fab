package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/units"
)

// restoreOptions are those that only restore and archive take.
type restoreOptions struct {
	at, since  time.Time
	before     time.Time // of --at before:TIME
	latest     bool
	slotTimes  []backup.SlotTime
	lineage    string
	identities []string          // files
	renamed    map[string]string // see backup.Archive
	maxMemory  int64

	databases                      []int
	skipTenants                    []string
	patterns                       [][]byte
	deleteExtra, shiftTTLs, shared bool
	noSettings, resume             bool
}

func setAt(o *options, v string) (err error) {
	ranges, at, bySlot := strings.Cut(v, "@")
	hasPlain := o.restore.slotTimes == nil && (o.restore.latest || !o.restore.at.IsZero() || !o.restore.before.IsZero())
	if bySlot && hasPlain || !bySlot && o.restore.slotTimes != nil {
		return errors.New("TIME and SLOTS@TIME are mutually exclusive")
	}
	if bySlot {
		return o.restore.addSlotTime(ranges, at)
	}
	o.restore.at, o.restore.before = time.Time{}, time.Time{}
	o.restore.latest = v == "latest"
	if limit, ok := strings.CutPrefix(v, "before:"); ok {
		o.restore.before, err = units.ParseTime(limit, time.Now())
	} else if !o.restore.latest {
		o.restore.at, err = units.ParseTime(v, time.Now())
	}
	return err
}

func setSince(o *options, v string) (err error) {
	o.restore.since, err = units.ParseSince(v, time.Now())
	return err
}

func setMaxMemory(o *options, v string) (err error) {
	if o.restore.maxMemory, err = units.ParseSize(v); err != nil {
		return err
	}
	return backup.CheckMaxMemory(o.restore.maxMemory)
}

func addDatabases(o *options, v string) error {
	for word := range strings.SplitSeq(v, ",") {
		db, err := strconv.ParseUint(word, 10, 30) // Higher numbers are those of tenants.
		if err != nil {
			return fmt.Errorf("%q must be database numbers, such as 0 or 1,2", v)
		}
		o.restore.databases = append(o.restore.databases, int(db))
	}
	return nil
}

func addSkippedTenants(o *options, v string) error {
	o.restore.skipTenants = append(o.restore.skipTenants, strings.Split(v, ",")...)
	return nil
}

func addPattern(o *options, v string) error {
	o.restore.patterns = append(o.restore.patterns, []byte(v))
	return nil
}

func addRename(o *options, v string) error {
	name, alias, _ := strings.Cut(strings.ToLower(v), "=")
	if name == "" || alias == "" {
		return errors.New("specify COMMAND=NEW_NAME")
	}
	if o.restore.renamed == nil {
		o.restore.renamed = map[string]string{}
	}
	o.restore.renamed[alias] = name
	return nil
}

func addIdentity(o *options, v string) error {
	o.restore.identities = append(o.restore.identities, v)
	return nil
}

// refuseOptions fails if the command line has one of the options, which do not apply to what.
func refuseOptions(used []*option, what string, names ...string) error {
	for _, name := range names {
		if slices.Contains(used, findOption(name)) {
			return topology.Usagef("--%s does not apply to %s", name, what)
		}
	}
	return nil
}

// openArchive does not contact the store. The caller closes it.
func (s *session) openArchive(url string) (_ *backup.Archive, err error) {
	a := &backup.Archive{Lineage: s.o.restore.lineage, Renamed: s.o.restore.renamed, AcceptStale: s.o.restore.latest, Warn: s.out.warnAlways, Step: s.out.startStep}
	a.Before = s.o.restore.before
	for _, file := range s.o.restore.identities {
		identities, err := backup.ReadIdentities(file)
		if err != nil {
			return nil, topology.Usagef("--identity: %v", err)
		}
		a.Identities = append(a.Identities, identities...)
	}
	if a.Store, err = backup.OpenStore(url, s.o.s3Endpoint, s.o.s3Region, s.out.waiting); err != nil {
		return nil, topology.Usagef("%v", err)
	}
	return a, nil
}
