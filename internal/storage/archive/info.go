package archive

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"clusternode/config"
	"clusternode/internal/observe/health"
	"clusternode/internal/storage/archive/machine"
	"clusternode/metrics"
)

// Status never waits for the store or the keyspace.
func (s *Service) Status() machine.Status {
	st := machine.Status{State: machine.Off}
	earlierGaps := s.gaps.Load()
	if r := s.refusal.Load(); r != nil {
		st.State, st.Age, st.Error = machine.Starting, time.Since(r.since), r.err.Error()
	} else if s.cfg.String("archive-url") != "" {
		st.State = machine.Idle
		s.locked(func(a *archiver) {
			st = a.machine.Status(time.Now(), s.repl.Replica.Load())
			st.BaseInProgress = a.tasks.baseQueue.Load() != nil
			if err := a.storeError(); err != nil {
				st.Error = err.Error()
			}
		})
	}
	c := &s.counters
	st.PendingBytes, st.UploadedBytes, st.Failures, st.Gaps = c.Pending.Load(), c.Uploaded.Load(), c.Failures.Load(), st.Gaps+earlierGaps
	return st
}

// Info is the source of INFO archive, its metrics and its health findings.
type Info struct {
	machine.Status
	Config *config.Config
}

func (i *Info) on() bool { return i.State != machine.Off && i.State != "" }

// Health returns the facts that package health judges.
func (i *Info) Health() health.Archive {
	if !i.on() {
		return health.Archive{}
	}
	return health.Archive{
		Starting: i.State == machine.Starting, Gap: i.State == machine.Gap, Age: i.Age, Error: i.Error, MaintenanceError: i.MaintenanceError,
		OldSpools: i.OldSpools, MaxDelay: time.Duration(i.Config.Int("archive-max-delay")) * time.Millisecond,
	}
}

// Digest is equal on nodes that write to the same URL with the same keys.
func (i *Info) Digest() string {
	if !i.on() {
		return string(machine.Off)
	}
	return shortDigest(i.url() + " " + i.keys())
}

// StoreDigest is soon equal on nodes that reach the same store. It is "" while it is unknown.
func (i *Info) StoreDigest() string {
	if len(i.StoreIDs) == 0 {
		return ""
	}
	return i.StoreIDs[0]
}

func (i *Info) url() string { return strings.TrimSuffix(i.Config.String("archive-url"), "/") }

// keys identifies the set of public keys. A post-quantum key is too long to be shown.
func (i *Info) keys() string {
	keys := strings.Fields(i.Config.String("archive-encryption-key"))
	if len(keys) == 0 {
		return "none"
	}
	slices.Sort(keys)
	return "age-" + shortDigest(strings.Join(slices.Compact(keys), " "))
}

func shortDigest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}

// Metrics returns the fields of INFO archive and their series. There are none while the archive is off.
func Metrics() []metrics.Item[*Info] {
	// Some clients take a value with "=" for a list of fields.
	text := func(name string, read func(*Info) string) metrics.Item[*Info] {
		return metrics.Label(name, func(i *Info) string { return strings.ReplaceAll(read(i), "=", "%3D") }).
			When(func(i *Info) bool { return read(i) != "" })
	}
	moment := func(name, series string, read func(*Info) time.Time) metrics.Item[*Info] {
		return metrics.Gauge(name, func(i *Info) int64 { return read(i).UnixMilli() }).As(series).Times(0.001).
			When(func(i *Info) bool { return !read(i).IsZero() })
	}
	counter := func(name string, read func(*Info) int64) metrics.Item[*Info] {
		return metrics.Counter(name, read).As(name + "_total")
	}
	return []metrics.Item[*Info]{metrics.If((*Info).on,
		text("archive_state", func(i *Info) string { return string(i.State) }),
		text("archive_url", (*Info).url),
		text("archive_encryption", (*Info).keys),
		text("archive_store_id", func(i *Info) string { return strings.Join(i.StoreIDs, " ") }),
		text("archive_lineage", func(i *Info) string { return i.Lineage }),
		moment("archive_restore_point_ms", "archive_restore_point_timestamp_seconds", func(i *Info) time.Time { return i.LatestPoint }),
		metrics.Gauge("archive_restore_point_age_ms", func(i *Info) int64 { return i.Age.Milliseconds() }).
			As("archive_restore_point_age_seconds").Times(0.001).
			When(func(i *Info) bool { return i.State != machine.Idle && i.State != machine.Standby }),
		moment("archive_last_base_ms", "archive_last_base_timestamp_seconds", func(i *Info) time.Time { return i.LastBase }),
		metrics.Of("archive_base_in_progress", metrics.Level, func(i *Info) metrics.Value { return metrics.Flag(i.BaseInProgress) }).
			As("archive_base_in_progress"),
		metrics.Gauge("archive_pending_bytes", func(i *Info) int64 { return i.PendingBytes }).As("archive_pending_bytes"),
		counter("archive_uploaded_bytes", func(i *Info) int64 { return i.UploadedBytes }),
		counter("archive_failures", func(i *Info) int64 { return i.Failures }),
		counter("archive_gaps", func(i *Info) int64 { return i.Gaps }),
		text("archive_error", func(i *Info) string { return i.Error }),
		text("archive_maintenance_error", func(i *Info) string { return i.MaintenanceError }),
	)}
}
