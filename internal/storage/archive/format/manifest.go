package format

import (
	"encoding/json"
	"fmt"

	"clusternode/slots"
)

// A manifest is a line of JSON and a line with the checksum. Times are in Unix milliseconds.

// MaxManifest bounds its size.
const MaxManifest = 1 << 20

// Branch is one node's uninterrupted recording as a primary.
type Branch struct {
	Folder
	Standalone bool   `json:"standalone,omitempty"`
	ReplID     string `json:"replication_id"`
	Began      int64  `json:"began"`
	// Fork is the offset before its first byte. If Parent is set, its data was then that of this replication ID.
	Fork   int64  `json:"fork"`
	Parent string `json:"parent,omitempty"`
	// After is the last branch of the shard that the node knew, and Generation is one more than that one's.
	After      string `json:"after,omitempty"`
	Generation int64  `json:"generation"`
	// Restarted means that the process had seen no branch running, so its directory may be old or a copy.
	Restarted bool `json:"restarted,omitempty"`
	// Promoted means that a standalone server with Restarted has been a replica since, so a failover may have chosen it.
	Promoted bool `json:"promoted,omitempty"`
	// Promotion identifies the forced promotion of a region under which the primary got its slots, or is 0. A greater
	// value outranks every configEpoch of a smaller one.
	Promotion uint64 `json:"promotion,omitempty"`
	// Renamed is the lineage's previous ID. A cluster of one node gets another ID when it grows.
	Renamed string `json:"renamed,omitempty"`
}

// MayBeFailover reports whether the branch can have replaced a primary that was still running.
func (b *Branch) MayBeFailover() bool { return !b.Restarted || b.Promoted }

// Layout describes a branch from one mark on, until the next layout. The data at that mark is complete for the slots of both.
type Layout struct {
	Branch
	Number int64 `json:"number"`
	Offset int64 `json:"offset"`
	Time   int64 `json:"time"`

	Slots SlotSet `json:"slots"`
	Epoch uint64  `json:"config_epoch"`
	Release
	// Kept means that the node has had the added slots since the branch began, while their migration was undecided.
	Kept         bool   `json:"kept,omitempty"`
	PinnedFrom   int64  `json:"pinned_from,omitempty"`
	Shared       string `json:"shared,omitempty"` // the ID of the shared state
	Retention    int64  `json:"retention_ms"`
	IdleInterval int64  `json:"idle_interval_ms"` // the length of a segment without writes
}

// Release says where the slots went that a branch has just lost. It is zero if the node was out of touch.
type Release struct {
	ReleaseEpoch uint64 `json:"release_epoch,omitempty"` // at least the configEpoch of their new owners
	ReleasedTo   string `json:"released_to,omitempty"`   // their shard, if it is only one
}

// Name is that of the manifest.
func (l *Layout) Name() Name { return Name{Folder: l.Folder, Kind: LayoutManifest, Number: l.Number} }

// Valid reports whether the fields are within their bounds.
func (l *Layout) Valid() bool {
	for _, id := range []string{l.After, l.Renamed, l.Shared} {
		if id != "" && !ValidID(id) {
			return false
		}
	}
	return l.valid() && inRange(l.Began, l.Fork, l.Generation, l.Number, l.Offset, l.Time, l.PinnedFrom, l.Retention, l.IdleInterval)
}

// SlotSet is a set that JSON has as a list of ranges.
type SlotSet struct{ slots.Set }

// MarshalText implements encoding.TextMarshaler.
func (s SlotSet) MarshalText() ([]byte, error) { return []byte(s.Set.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *SlotSet) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		s.Set = slots.Set{}
		return nil
	}
	set, err := slots.ParseSet(string(text))
	if err == nil {
		s.Set = *set
	}
	return err
}

// Base describes a base snapshot, whose parts are an RDB file.
type Base struct {
	Time int64 `json:"time"`
	Size int64 `json:"size"`
	DB   int64 `json:"db"` // selected in the stream
}

// Parts returns the number of its parts.
func (b *Base) Parts() int64 { return (b.Size + PartSize - 1) / PartSize }

// Valid reports whether the fields are within their bounds.
func (b *Base) Valid() bool { return b.Size > 0 && inRange(b.Time, b.Size, b.DB) }

// Reason is why a branch has ended.
type Reason string

const (
	Stopped Reason = "stopped"
	Demoted Reason = "demoted"
	Moved   Reason = "moved" // to another lineage
)

// End is the last object of a branch, unless its node has failed.
type End struct {
	Reason Reason `json:"reason"`
	Offset int64  `json:"offset"`
	Release
}

// Valid reports whether the fields are within their bounds.
func (e *End) Valid() bool { return inRange(e.Offset) }

// Manifest is a *Layout, a *Base or an *End.
type Manifest interface{ Valid() bool }

// EncodeManifest returns the object.
func EncodeManifest(name Name, m Manifest) []byte {
	text, _ := json.Marshal(m) // no field can fail
	return seal(name.String(), fmt.Appendf(nil, `{"version":%d,%s`, Version, text[1:]))
}

// DecodeManifest verifies an object and reads it into m.
func DecodeManifest(name Name, object []byte, m Manifest) error {
	if err := Verify(name.String(), object); err != nil {
		return err
	}
	text := object[:len(object)-sumSize]
	var header struct{ Version int }
	if json.Unmarshal(text, &header) == nil && header.Version > Version {
		return ErrVersion
	}
	if json.Unmarshal(text, m) != nil || !m.Valid() {
		return ErrDamaged
	}
	if l, ok := m.(*Layout); ok && l.Name() != name {
		return ErrDamaged
	}
	return nil
}
