package keyimport

import (
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/reshard"
	"clusternode/internal/admin/topology"
	"clusternode/resp"
)

// scanCount is the COUNT of each SCAN on the source.
const scanCount = 1000

// scan calls visit with each page of the source's selected database.
func (im *Import) scan(visit func(keys []resp.Value) error) error {
	for cursor := ""; cursor != "0"; {
		if im.access.Ctx.Err() != nil {
			return errors.New("interrupted")
		}
		if cursor == "" {
			cursor = "0"
		}
		v, err := im.source.Conn.Do("SCAN", cursor, "COUNT", strconv.Itoa(scanCount))
		if err != nil {
			return err
		}
		if len(v.Elems) != 2 {
			return fmt.Errorf("%s: unexpected reply to SCAN: %s", im.source.Addr, v)
		}
		cursor = v.Elems[0].Str
		if err := visit(v.Elems[1].Elems); err != nil {
			return err
		}
	}
	return nil
}

func (im *Import) ownerOf(key resp.Value) *topology.Node {
	return im.owners[im.pinning.Of(im.db, []byte(key.Str))]
}

// sendDatabase sends all keys of the database that the source has selected.
func (im *Import) sendDatabase() error {
	err := im.scan(func(keys []resp.Value) error {
		if err := im.losses.ReadTTLs(im.source.Conn, keys); err != nil {
			return err
		}
		return im.enqueue(keys)
	})
	if err != nil {
		return err
	}
	for to := range im.batches {
		if err := im.flush(to); err != nil {
			return err
		}
	}
	return nil
}

// enqueue adds keys to the batches of their owners, and sends each batch that is full.
func (im *Import) enqueue(keys []resp.Value) error {
	for _, k := range keys {
		if im.seen != nil {
			sum := [2]uint64{maphash.String(im.hashSeeds[0], k.Str), maphash.String(im.hashSeeds[1], k.Str)}
			if _, twice := im.seen[sum]; twice {
				continue
			}
			im.seen[sum] = struct{}{}
		}
		to := im.ownerOf(k)
		im.batches[to] = append(im.batches[to], k)
		if len(im.batches[to]) >= im.o.Pipeline {
			if err := im.flush(to); err != nil {
				return err
			}
		}
	}
	return nil
}

// flush sends the batch of a node.
func (im *Import) flush(to *topology.Node) error {
	keys := im.batches[to]
	im.batches[to] = keys[:0]
	if len(keys) == 0 {
		return nil
	}
	// SCAN repeats keys while the source's table shrinks. MIGRATE fails for a key that it is given twice.
	slices.SortFunc(keys, func(a, b resp.Value) int { return strings.Compare(a.Str, b.Str) })
	keys = slices.CompactFunc(keys, func(a, b resp.Value) bool { return a.Str == b.Str })
	if err := im.deliver(to, keys); err != nil {
		return err
	}
	im.losses.Record(im.db, keys)
	im.imported += len(keys)
	im.report(len(keys), "to "+to.Addr)
	return nil
}

// copyNew copies keys without replacing any. MIGRATE would refuse those that it has copied before a temporary error,
// so a further attempt leaves them out. That is correct only if the target had none of them at first.
func (im *Import) copyNew(to *topology.Node, keys []resp.Value) error {
	names := client.ElementTexts(resp.Value{Elems: keys})
	existing, err := to.ExistingKeys(names)
	if err != nil && !client.IsForbidden(client.ErrorReply(err)) {
		return err
	}
	if err != nil || len(existing) > 0 {
		return im.transfer(to, keys, false)
	}
	sent := false
	return im.source.Conn.Retry(func() error {
		if sent {
			if existing, err = to.ExistingKeys(names); err != nil {
				return err
			}
		}
		sent = true
		missing := slices.DeleteFunc(slices.Clone(keys), func(k resp.Value) bool {
			return slices.Contains(existing, k.Str)
		})
		if len(missing) == 0 {
			return nil
		}
		return im.transfer(to, missing, false)
	})
}

// transfer sends keys once. With a relay, the caller must have selected the database on the target.
func (im *Import) transfer(to *topology.Node, keys []resp.Value, replace bool) error {
	if im.relay == nil {
		migrate := reshard.Migrate{
			Login: im.access.Who, DB: im.db, Timeout: im.o.Timeout, Copy: true, Replace: replace,
		}
		return migrate.Send(im.source, to, keys)
	}
	r := *im.relay
	r.target = to.Conn
	r.replace = replace
	return r.send(client.ElementTexts(resp.Value{Elems: keys}))
}
