package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/units"
	"clusternode/slots"
)

// typedOption is an option as the command line has it.
type typedOption struct {
	name, value string
	hasValue    bool
}

// ofConnection reports whether the option says how to connect to the cluster.
func (t typedOption) ofConnection() bool {
	return slices.Contains(everySubcommand, t.name) && t.name != "json" && t.name != "quiet"
}

// resumeArguments returns the arguments that finish a failed restore at the same point, without connection options.
func resumeArguments(o *options, addr string, r *backup.RestoreResult) []string {
	args := []string{cmp.Or(r.Resume.Addr, addr)}
	for _, t := range o.typed {
		if t.ofConnection() || slices.Contains([]string{"at", "lineage", "shared"}, t.name) {
			continue
		}
		args = append(args, "--"+t.name)
		if t.hasValue {
			args = append(args, t.value)
		}
	}
	if !o.replace && !o.missingOnly && !o.restore.resume {
		args = append(args, "--resume")
	}
	if r.Resume.NoSettings {
		args = append(args, "--no-settings")
	}
	if r.Resume.NoShared {
		args = append(args, "--no-shared")
	}
	if r.Resume.Shared {
		args = append(args, "--shared")
	}
	if r.Lineage == "" {
		return args
	}
	args = append(args, "--lineage", r.Lineage)
	switch {
	case !o.restore.at.IsZero() && o.restore.slotTimes == nil:
		return append(args, "--at", formatTime(o.restore.at))
	case len(r.Points) == 1:
		return append(args, "--at", r.Points[0].Time)
	}
	for _, p := range r.Points {
		args = append(args, "--at", strings.ReplaceAll(p.Slots, " ", ",")+"@"+p.Time)
	}
	return args
}

// withAbsoluteTime adds the meaning of a relative --at to an error, because another attempt would get a later point.
func withAbsoluteTime(err error, o *options) error {
	relative := slices.ContainsFunc(o.typed, func(t typedOption) bool {
		value := strings.TrimPrefix(t.value, "before:")
		_, isAge := units.ParseAge(value)
		return t.name == "at" && (isAge || value == "now")
	})
	if !relative || errors.As(err, new(*topology.UsageError)) {
		return err
	}
	at := formatTime(o.restore.at)
	if !o.restore.before.IsZero() {
		at = "before:" + formatTime(o.restore.before)
	}
	return fmt.Errorf("%w\nTo try the same point again, use --at %s", err, at)
}

// addSlotTime reads the two parts of --at SLOTS@TIME.
func (r *restoreOptions) addSlotTime(ranges, text string) error {
	set, err := slots.ParseSet(strings.ReplaceAll(ranges, ",", " "))
	if err != nil || set.Empty() {
		return fmt.Errorf("%q must be slots or ranges, such as 0-5460,6000", ranges)
	}
	at, err := units.ParseTime(text, time.Now())
	if err != nil {
		return err
	}
	for _, earlier := range r.slotTimes {
		rest := *set
		rest.Subtract(earlier.Slots)
		if rest != *set {
			return fmt.Errorf("some of the slots %s already have a time", ranges)
		}
	}
	r.slotTimes = append(r.slotTimes, backup.SlotTime{Slots: set, At: at})
	if at.After(r.at) {
		r.at = at
	}
	return nil
}

// formatTime is the inverse of units.ParseTime, to the millisecond that archives record.
func formatTime(t time.Time) string {
	return t.UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano)
}
