package catalog

import (
	"slices"

	"clusternode/internal/command/errtext"
	"clusternode/internal/sharedstate"
	"clusternode/slots"
)

// usage counts entries: indexes, aliases, synonym groups and chunks of dictionaries.
// Only in the total does bytes include dictionaryBytes.
type usage struct{ indexes, entries, bytes, dictionaryBytes int }

var (
	// totalLimit leaves half of the shared state to users, libraries and tenants.
	totalLimit  = usage{indexes: 10_000, entries: sharedstate.MaxEntries / 2, bytes: sharedstate.MaxSize / 2, dictionaryBytes: 12 << 20}
	tenantLimit = usage{indexes: 100, entries: 1000, bytes: 512 << 10, dictionaryBytes: 2 << 20}
)

// MaxDictionaryBytes returns the most that the dictionaries of a database can hold.
func MaxDictionaryBytes(db int) int {
	if slots.TenantOf(db) != 0 {
		return tenantLimit.dictionaryBytes
	}
	return totalLimit.dictionaryBytes
}

func (u *usage) add(k key, value string) {
	if k.kind == indexEntry {
		u.indexes++
	}
	u.entries++
	size := len(k.name) + len(k.group) + len(value)
	if k.kind == dictionaryEntry {
		u.dictionaryBytes += size
	} else {
		u.bytes += size
	}
}

func (u usage) check(limit usage, owner string) error {
	switch {
	case u.indexes > limit.indexes:
		return errtext.Phrase("ERR %s can have at most %d search indexes", owner, limit.indexes)
	case u.dictionaryBytes > limit.dictionaryBytes:
		return errtext.Phrase("ERR %s can have at most %d KiB of dictionaries", owner, limit.dictionaryBytes>>10)
	case u.entries > limit.entries:
		return errtext.Phrase("ERR %s can have at most %d search indexes, aliases and synonym groups together; each %d KiB of a dictionary count as one",
			owner, limit.entries, chunkSize>>10)
	case u.bytes > limit.bytes:
		return errtext.Phrase("ERR %s can have at most %d KiB of index definitions and synonyms", owner, limit.bytes>>10)
	}
	return nil
}

// CheckLimits refuses changes in a database if they would exceed a limit. Deletions are always allowed.
func (s *Set) CheckLimits(db int, changes []sharedstate.Change) error {
	if !slices.ContainsFunc(changes, func(c sharedstate.Change) bool { return !c.Delete }) {
		return nil
	}
	state, err := s.content().state.With(changes...)
	if err != nil {
		return errtext.Phrase("ERR Nothing was changed: %v", err)
	}
	var total, ofTenant usage
	tenant := slots.TenantOf(db)
	for k, value := range (&Set{state: state}).entries() {
		total.add(k, value)
		if tenant != 0 && slots.TenantOf(k.db) == tenant {
			ofTenant.add(k, value)
		}
	}
	if err := ofTenant.check(tenantLimit, "A tenant"); err != nil {
		return err
	}
	total.bytes += total.dictionaryBytes
	return total.check(totalLimit, "A server or cluster")
}
