package archive

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"clusternode/config"
	"clusternode/internal/observe/health"
	"clusternode/metrics"
)

// Info is the source of INFO archive, its metrics and its health findings.
type Info struct {
	Status
	Config *config.Config
}

func (i *Info) on() bool { return i.State != Off && i.State != "" }

// Health returns the facts that package health judges.
func (i *Info) Health() health.Archive {
	if !i.on() {
		return health.Archive{}
	}
	return health.Archive{
		Starting: i.State == Starting, Gap: i.State == Gap, Age: i.Age, Error: i.Error, MaintenanceError: i.MaintenanceError,
		MaxDelay: time.Duration(i.Config.Int("archive-max-delay")) * time.Millisecond,
	}
}

// Digest is equal on nodes that write to the same URL with the same keys.
func (i *Info) Digest() string {
	if !i.on() {
		return string(Off)
	}
	return shortDigest(i.url() + " " + i.keys())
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
		text("archive_lineage", func(i *Info) string { return i.Lineage }),
		moment("archive_restore_point_ms", "archive_restore_point_timestamp_seconds", func(i *Info) time.Time { return i.LatestPoint }),
		metrics.Gauge("archive_restore_point_age_ms", func(i *Info) int64 { return i.Age.Milliseconds() }).
			As("archive_restore_point_age_seconds").Times(0.001).
			When(func(i *Info) bool { return i.State != Idle && i.State != Standby }),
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
