package keyimport

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/compare"
	"clusternode/internal/admin/topology"
	"clusternode/resp"
)

// When MIGRATE loses its connection, the target may have keys that the source considers unsent. A further attempt,
// or a further run, is refused with BUSYKEY for them. So import compares such keys, and accepts identical ones.

// maxAttempts is how often a batch of keys is sent without progress.
const maxAttempts = 8

// deliver sends keys until the target has them all. It never overwrites a key, except with --replace.
func (im *Import) deliver(to *topology.Node, keys []resp.Value) error {
	failures := 0
	return im.source.Conn.Retry(func() error {
		for len(keys) > 0 {
			began, count := time.Now(), len(keys)
			err := im.sendOnce(to, keys)
			switch {
			case err == nil:
				return nil
			case im.relay == nil && refusesMigrate(err):
				// The reply is not shown, because it can quote the target's password.
				im.o.Note("%s refuses MIGRATE, so the keys pass through this tool.", im.source.Addr)
				im.relay = newRelay(im.source.Conn, im.o)
				continue
			case strings.Contains(err.Error(), "BUSYKEY"):
				left, conflict, why := im.withoutImported(to, keys)
				why = cmp.Or(why, conflict)
				if client.IsTemporary(why) {
					return why
				}
				if why != nil {
					return fmt.Errorf("%w\n%v", err, why)
				}
				keys = left
			case !strings.HasPrefix(err.Error(), "MIGRATE: IOERR"):
				return err
			case time.Since(began) >= im.o.Timeout: // A timeout would recur, unlike a lost connection.
				return err
			}
			if len(keys) == count {
				failures++
				if failures == maxAttempts || !im.access.Backoff(failures) {
					return err
				}
			}
		}
		return nil
	})
}

func (im *Import) sendOnce(to *topology.Node, keys []resp.Value) error {
	if im.seen != nil {
		return to.InDatabase(im.db, func() error { return im.copyNew(to, keys) })
	}
	if im.relay != nil {
		return to.InDatabase(im.db, func() error { return im.transfer(to, keys, im.o.Replace) })
	}
	return im.transfer(to, keys, im.o.Replace)
}

// withoutImported returns the keys of the source that are not identical on the target. conflict describes a key of
// which the target has another value.
func (im *Import) withoutImported(to *topology.Node, keys []resp.Value) (left []resp.Value, conflict, err error) {
	states, err := im.compareKeys(to, keys)
	for i, state := range states {
		if !state.Identical && state.OnSource {
			left = append(left, keys[i])
		}
		if state.Conflict != "" && conflict == nil {
			conflict = fmt.Errorf("key %.200q: %s", keys[i].Str, state.Conflict)
		}
	}
	return left, conflict, err
}

func (im *Import) compareKeys(to *topology.Node, keys []resp.Value) (states []compare.KeyState, err error) {
	names := client.ElementTexts(resp.Value{Elems: keys})
	if err := to.InDatabase(im.db, func() (err error) {
		// MIGRATE sends relative TTLs, so a copy expires later by the time that it took.
		states, err = compare.Keys(im.access.Ctx, im.source.Conn, to.Conn, names, max(im.o.Timeout, time.Second))
		return err
	}); err != nil {
		return nil, fmt.Errorf("cannot compare the existing keys: %w", err)
	}
	return states, nil
}
