package keyimport

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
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

// withoutImported returns the keys of the source that are not identical on the target. The others count as imported,
// and without --copy are deleted from the source. conflict describes a key of which the target has another value.
func (im *Import) withoutImported(to *topology.Node, keys []resp.Value) (left []resp.Value, conflict, err error) {
	source, names := im.source.Conn, client.ElementTexts(resp.Value{Elems: keys})
	executed := false
	if !im.o.Copy {
		// Unless EXEC has run, the connection is replaced, because a new one has neither WATCH nor MULTI.
		defer func() { source.Failed = source.Failed || !executed }()
		if _, err := source.Do(append([]string{"WATCH"}, names...)...); err != nil {
			return nil, nil, err
		}
	}
	watching := source.Socket
	var states []compare.KeyState
	if err := to.InDatabase(im.db, func() (err error) {
		// MIGRATE sends relative TTLs, so a copy expires later by the time that it took.
		states, err = compare.Keys(im.access.Ctx, source, to.Conn, names, max(im.o.Timeout, time.Second))
		return err
	}); err != nil {
		return nil, nil, fmt.Errorf("cannot compare the existing keys: %w", err)
	}
	var identical []string
	for i, state := range states {
		if state.Identical {
			identical = append(identical, names[i])
		} else if state.OnSource {
			left = append(left, keys[i])
		}
		if state.Conflict != "" && conflict == nil {
			conflict = fmt.Errorf("key %.200q: %s", names[i], state.Conflict)
		}
	}
	if im.o.Copy || len(identical) == 0 {
		return left, conflict, nil
	}
	deleted, err := deleteWatched(source, watching, identical)
	executed = deleted
	switch {
	case err != nil:
		return nil, nil, err
	case deleted:
		return left, conflict, nil
	case len(keys) == 1:
		return keys, nil, nil
	}
	left = nil
	// A key that keeps changing must not hold back the others.
	for half := range slices.Chunk(keys, (len(keys)+1)/2) {
		rest, differs, err := im.withoutImported(to, half)
		if err != nil {
			return nil, nil, err
		}
		left = append(left, rest...)
		conflict = cmp.Or(conflict, differs)
	}
	return left, conflict, nil
}

// deleteWatched deletes keys, unless a watched key has changed, or the connection that watches them.
func deleteWatched(source *client.Conn, watching net.Conn, keys []string) (deleted bool, err error) {
	// EXEC is sent apart, so that it fails on a connection that has replaced the watching one.
	if _, err := source.All([]string{"MULTI"}, append([]string{"DEL"}, keys...)); err != nil {
		return false, err
	}
	if source.Socket != watching {
		return false, client.LostError{Cause: errors.New(source.Addr + " closed the connection")}
	}
	replies, err := source.Exchange(client.Timeout, [][]string{{"EXEC"}})
	return err == nil && len(replies[0].Elems) == 1 && !replies[0].Elems[0].IsError(), err
}
