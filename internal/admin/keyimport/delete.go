package keyimport

import (
	"errors"
	"fmt"
	"net"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
)

// deleteImported deletes the source's keys that are identical on the target. It fails if others remain.
func (im *Import) deleteImported() error {
	remaining, example := 0, ""
	deletePage := func(keys []resp.Value) error {
		owned := map[*topology.Node][]resp.Value{}
		for _, k := range keys {
			to := im.ownerOf(k)
			owned[to] = append(owned[to], k)
		}
		for to, keys := range owned {
			for batch := range slices.Chunk(keys, im.o.Pipeline) {
				var left []resp.Value
				err := im.source.Conn.Retry(func() (err error) {
					left, err = im.deleteIdentical(to, batch)
					return err
				})
				if err != nil {
					return err
				}
				if len(left) > 0 {
					remaining += len(left)
					example = fmt.Sprintf("%.200q in database %d", left[0].Str, im.db)
				}
			}
		}
		return nil
	}
	for _, im.db = range im.databases {
		if err := im.source.InDatabase(im.db, func() error { return im.scan(deletePage) }); err != nil {
			return fmt.Errorf("the keys were copied, but some remain on %s: %w\nRun import again to delete them",
				im.source.Addr, err)
		}
	}
	if remaining > 0 {
		return fmt.Errorf("%s stayed on %s, such as %s, because the target now lacks them or has other values\n"+
			"Stop the source's clients, and run import again. With --replace, it overwrites the target's values",
			errtext.Count(remaining, "key"), im.source.Addr, example)
	}
	return nil
}

// deleteIdentical deletes those of the source's keys that are identical on the target, and returns the others.
func (im *Import) deleteIdentical(to *topology.Node, keys []resp.Value) (left []resp.Value, err error) {
	source, names := im.source.Conn, client.ElementTexts(resp.Value{Elems: keys})
	deleted := false
	// Unless EXEC has run, the connection is replaced, because a new one has neither WATCH nor MULTI.
	defer func() { source.Failed = source.Failed || !deleted }()
	if _, err := source.Do(append([]string{"WATCH"}, names...)...); err != nil {
		return nil, err
	}
	watching := source.Socket
	states, err := im.compareKeys(to, keys)
	if err != nil {
		return nil, err
	}
	var identical []string
	for i, state := range states {
		if state.Identical {
			identical = append(identical, names[i])
		} else if state.OnSource {
			left = append(left, keys[i])
		}
	}
	if len(identical) == 0 {
		return left, nil
	}
	switch deleted, err = deleteWatched(source, watching, identical); {
	case err != nil:
		return nil, err
	case deleted:
		return left, nil
	case len(keys) == 1:
		return keys, nil
	}
	left = nil
	// A key that keeps changing must not hold back the others.
	for half := range slices.Chunk(keys, (len(keys)+1)/2) {
		rest, err := im.deleteIdentical(to, half)
		if err != nil {
			return nil, err
		}
		left = append(left, rest...)
	}
	return left, nil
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
