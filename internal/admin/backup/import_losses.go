package backup

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
	"clusternode/slots"
)

// ImportLosses fails an import whose target has evicted imported keys, or may have lost some in a failover.
type ImportLosses struct {
	// Moved means that the source no longer has the keys.
	Moved bool

	access  *topology.Access
	watch   topology.LossWatch
	pinning slots.Pinning

	expireAt map[string]int64 // of the keys that wait to be sent
	files    *scratch.FS
	journals map[int]*importJournal // by database
	// journalErr matters only after an eviction, so that other imports work without TMPDIR.
	journalErr error
}

// NewImportLosses begins to watch the primaries of a view.
func NewImportLosses(access *topology.Access, v *topology.View, pinning slots.Pinning) (*ImportLosses, error) {
	l := &ImportLosses{
		access: access, pinning: pinning, expireAt: map[string]int64{}, journals: map[int]*importJournal{},
	}
	if err := l.watch.Observe(v); err != nil {
		return nil, err
	}
	l.files, l.journalErr = scratch.New()
	return l, nil
}

// Close frees the temporary file.
func (l *ImportLosses) Close() {
	if l.files != nil {
		l.files.Close()
		l.files = nil
	}
}

// ReadTTLs precedes the migration of keys, so that an expired key does not count as evicted.
func (l *ImportLosses) ReadTTLs(source *client.Conn, keys []resp.Value) error {
	commands := make([][]string, len(keys))
	for i, k := range keys {
		commands[i] = []string{"PTTL", k.Str}
	}
	return source.RetryLost(func() error {
		now := time.Now().UnixMilli()
		replies, err := source.Exchange(client.Timeout, commands)
		for i, reply := range replies {
			// The -2 of a missing key gives a time in the past.
			if ttl := client.IntegerOf(reply); ttl != -1 && !reply.IsError() {
				l.expireAt[keys[i].Str] = now + min(ttl, math.MaxInt64-now)
			} else {
				delete(l.expireAt, keys[i].Str) // Another database may have had this name.
			}
		}
		return err
	})
}

// Record notes keys that the target has accepted.
func (l *ImportLosses) Record(db int, keys []resp.Value) {
	if l.journalErr == nil && l.journals[db] == nil {
		l.journals[db] = newImportJournal(l.files)
	}
	for _, k := range keys {
		if l.journalErr == nil {
			l.journalErr = l.journals[db].add(importedKey{k.Str, l.expireAt[k.Str]})
		}
		delete(l.expireAt, k.Str)
	}
	if l.journalErr != nil {
		l.Close() // TMPDIR may be full.
	}
}

// Finish reads the cluster again, because a primary may not know that it was replaced.
func (l *ImportLosses) Finish(addr string, warn func(string)) error {
	if l.access.Ctx.Err() != nil && l.watch.Evicted > 0 {
		return fmt.Errorf("the target has evicted %s, which may include imported ones", errtext.Count(int(l.watch.Evicted), "key"))
	}
	v, err := l.access.Look(addr)
	if err == nil {
		defer v.Close()
		err = awaitEvictions(l.access.Ctx, func() (int64, error) {
			err := l.watch.Observe(v)
			return excessMemory(&l.watch), err
		})
	}
	if err != nil {
		return fmt.Errorf("cannot check that the target has kept the keys: %w", err)
	}
	remedy := "run the import again"
	if l.Moved {
		remedy = "restore the missing keys from a backup of the source, with restore --missing-only"
	}
	if !l.watch.Lost.Empty() {
		return fmt.Errorf("the primary of slots %s has failed or restarted, and may have lost imported keys. When the cluster is healthy, %s", topology.Abridged(l.watch.Lost.String()), remedy)
	}
	if l.watch.Evicted == 0 {
		return nil
	}
	evictions := "the target has evicted " + errtext.Count(int(l.watch.Evicted), "key")
	switch absent, err := l.countAbsent(v); {
	case err != nil:
		return fmt.Errorf("%s, and the imported keys cannot be looked up: %w. Raise its maxmemory, and %s", evictions, err, remedy)
	case absent > 0:
		return fmt.Errorf("%s, and lacks %s. Raise its maxmemory, and %s", evictions, errtext.Count(absent, "imported key"), remedy)
	}
	warn(fmt.Sprintf("All imported keys exist, but %s.", evictions))
	return nil
}

// countAbsent looks up all imported keys.
func (l *ImportLosses) countAbsent(v *topology.View) (absent int, err error) {
	if l.journalErr != nil {
		return 0, l.journalErr
	}
	for db, journal := range l.journals {
		err := journal.read(func(page []importedKey) error {
			n, err := l.lookUp(v.Primaries(), db, page)
			absent += n
			return errors.Join(err, l.access.Ctx.Err())
		})
		if err != nil {
			return absent, err
		}
	}
	return absent, nil
}

// lookUp counts the keys that neither exist nor have expired.
func (l *ImportLosses) lookUp(primaries []*topology.Node, db int, keys []importedKey) (absent int, err error) {
	byOwner := map[*topology.Node][]string{}
	for _, k := range keys {
		slot := l.pinning.Of(db, []byte(k.name))
		at := slices.IndexFunc(primaries, func(n *topology.Node) bool { return n.Slots.Has(slot) })
		if at < 0 {
			return 0, fmt.Errorf("slot %d is not served", slot)
		}
		byOwner[primaries[at]] = append(byOwner[primaries[at]], k.name)
	}
	exists := map[string]bool{}
	for n, names := range byOwner {
		err := n.InDatabase(db, func() error {
			found, err := n.ExistingKeys(names)
			for _, name := range found {
				exists[name] = true
			}
			return err
		})
		if err != nil {
			return 0, err
		}
	}
	now := time.Now().UnixMilli()
	for _, k := range keys {
		expired := k.expireAt != 0 && k.expireAt <= now
		if !exists[k.name] && !expired {
			absent++
		}
	}
	return absent, nil
}
