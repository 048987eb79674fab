package aof

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// The marker is an empty file that the manifest lists as history. Its name holds Seals.Secret, and its sequence
// number is Seals.From plus one, so both change atomically with the manifest:
//
//	file appendonly.aof.seal-148f5948f006cf63 seq 1 type h
//
// Redis and Valkey append to the last increment without seals. A loader that still trusted the seals would take a
// value with a block of zeros for a torn write and truncate the file there, and would resume replication from a wrong
// offset. Both servers delete history files and rewrite the manifest before they write, so a manifest with the marker
// proves that they have not.
//
// The file exists so that backup scripts can copy everything that the manifest lists. It is never read or written.

const (
	markerWord   = "seal-"
	secretDigits = 16

	// Releases 55b95d2 and 659f774 keep Seals in a comment, and list a history file that does not exist.
	legacyComment = "# seal "
	legacyMarker  = "never.written"
)

// marker returns the manifest entry for s. prefix is the beginning of the file's name.
func (s Seals) marker(prefix string) File {
	return File{Name: fmt.Sprintf("%s%s%0*x", prefix, markerWord, secretDigits, s.Secret), Seq: s.From + 1, Kind: KindHistory}
}

// markerSecret returns the secret in the name of a marker, or 0 for any other name.
func markerSecret(name string) uint64 {
	at := len(name) - secretDigits
	if at < 0 || !strings.HasSuffix(name[:at], markerWord) {
		return 0
	}
	secret, _ := strconv.ParseUint(name[at:], 16, 64) // 0 after an error
	return secret
}

// takeMarker moves the first marker from History to Seals. If the legacy comment has set Seals, an earlier release
// has written since, and a marker is history like any other file.
func (m *Manifest) takeMarker() {
	i := slices.IndexFunc(m.History, func(f File) bool { return markerSecret(f.Name) != 0 })
	if i < 0 || m.Seals.Secret != 0 {
		return
	}
	m.Seals = Seals{Secret: markerSecret(m.History[i].Name), From: m.History[i].Seq - 1}
	if m.History = slices.Delete(m.History, i, i+1); len(m.History) == 0 {
		m.History = nil
	}
}

// parseLegacySeals reads what follows legacyComment. Any other comment gives no seals.
func parseLegacySeals(words string) (s Seals) {
	secret, from, _ := strings.Cut(words, " ")
	s.Secret, _ = strconv.ParseUint(secret, 16, 64)
	var err error
	if s.From, err = strconv.ParseInt(from, 10, 64); err != nil || s.From < 0 || s.From == math.MaxInt64 || s.Secret == 0 {
		return Seals{}
	}
	return s
}

func (l *Log) markerPrefix() string { return l.name + "." }

// MarkerPath is where the marker is, once the log has written a manifest.
func (l *Log) MarkerPath() string {
	return l.path(Seals{Secret: l.secret}.marker(l.markerPrefix()).Name)
}

// reuseMarker takes the secret of a marker that no manifest lists, as a crash before the first manifest leaves one,
// so that such files do not accumulate.
func (l *Log) reuseMarker(names []string) {
	for _, name := range names {
		if s := (Seals{Secret: markerSecret(name)}); s.Secret != 0 && s.marker(l.markerPrefix()).Name == name {
			l.secret = s.Secret
		}
	}
}

// createMarker makes sure that the marker exists before a manifest lists it. It needs no fsync of its own.
func (l *Log) createMarker() error {
	path := l.MarkerPath()
	if _, err := l.fs.Size(path); err == nil {
		return nil
	}
	f, err := l.fs.Create(path)
	if err != nil {
		return err
	}
	return f.Close()
}
