package datasync

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/datatype/json/dialect"
)

// Replaying the commands of Redis does not reproduce a top-k sketch, which uses random numbers, or a t-digest, which
// reads change too. Nor does it reproduce the rounding in JSON arrays that Redis packs in 16 or 32 bits, or the
// automatic timestamps of TS.INCRBY. Such keys are copied again during the cutover, or after an interrupt.

const jsonType = "ReJSON-RL"

var inexactTypes = []string{"TopK-TYPE", "TDIS-TYPE"}

const (
	// maxInexactBytes bounds the memory for the names of one shard.
	maxInexactBytes = 8 << 20
	// maxDocumentBytes is the bound for adding JSON keys. Few of them really differ, so they must not prolong the pause much.
	maxDocumentBytes = 1 << 20
	// recopyBatch is the number of keys between two looks at the clock.
	recopyBatch = 32
)

// inexactKeys has the names of the keys to copy again. They apply to all databases, which covers MOVE and SWAPDB.
type inexactKeys struct {
	names  map[string]bool
	bytes  int
	scan   bool // the names are incomplete
	series bool // some are time series

	first atomic.Pointer[string] // for the Syncer; only the applier uses the other fields
}

func (k *inexactKeys) add(key []byte) {
	const overhead = 48
	switch {
	case k.names[string(key)]:
	case k.bytes > maxInexactBytes:
		k.scan = true
	default:
		if k.names == nil {
			k.names = map[string]bool{}
			k.first.Store(new(string(key)))
		}
		k.names[string(key)] = true
		k.bytes += len(key) + overhead
	}
}

// notePackedFloats follows a JSON write that may change a packed array.
func (a *applier) notePackedFloats() {
	switch {
	case a.dialect != dialect.Redis || a.inexact.names[string(a.key)]:
	case a.inexact.bytes > maxDocumentBytes:
		a.host.Differs(inexactFloats, a.key)
	default:
		a.inexact.add(a.key)
	}
}

// follow notes that the value of a key gets another name.
func (k *inexactKeys) follow(from, to []byte) {
	if k.names[string(from)] {
		k.add(to)
	}
}

func (k *inexactKeys) addSeries(key []byte) {
	k.series = true
	k.add(key)
}

// pages calls f with the candidates in the selected database.
func (k *inexactKeys) pages(c *client.Conn, f func(keys []string) error) error {
	if err := f(slices.Collect(maps.Keys(k.names))); err != nil || !k.scan {
		return err
	}
	types := inexactTypes
	if k.series {
		types = append(slices.Clip(types), seriesType)
	}
	for _, name := range types {
		if err := scanAll(c, []string{"SCAN"}, []string{"TYPE", name}, f); err != nil {
			return err
		}
	}
	return nil
}

// recopyInexact needs a paused source, or shards that are ending. A failure does not end the sync, because the target's
// sketches have counted the same items.
func (y *Syncer) recopyInexact(ctx context.Context, deadline time.Time) {
	for _, sh := range y.shards {
		first := sh.engine.inexact.first.Load()
		if first == nil {
			continue
		}
		err := sh.engine.do(ctx, func(k *copier) error { return k.recopyInexact(deadline) })
		if err != nil {
			y.report.Notice(fmt.Sprintf("Cannot copy the top-k, t-digest, JSON and time series keys of slots %s again: %v", shortSlots(&sh.slots), err))
			sh.Differs(inexactSketch, []byte(*first))
		}
	}
}

func (k *copier) recopyInexact(deadline time.Time) error {
	dbs, err := k.databases()
	for i := 0; i < len(dbs) && err == nil; i++ {
		db := dbs[i]
		if err = k.use(db); err != nil {
			break
		}
		err = k.inexact.pages(k.conn, func(keys []string) error {
			keys = slices.DeleteFunc(keys, func(key string) bool { return !k.out.owns(db, []byte(key)) })
			for batch := range slices.Chunk(keys, recopyBatch) {
				if time.Now().After(deadline) {
					return errors.New("the time for the last writes has passed")
				}
				inexact, err := k.chooseInexact(batch)
				if err == nil {
					err = k.copyKeys(db, inexact)
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
	}
	return err
}

// chooseInexact returns the keys that have an inexact type, and the series that are linked with them.
func (k *copier) chooseInexact(keys []string) (inexact []string, err error) {
	values, err := k.readTypes(keys)
	if err != nil {
		return nil, err
	}
	var series []string
	for _, v := range values {
		switch {
		case slices.Contains(inexactTypes, v.typ), v.typ == jsonType:
			inexact = append(inexact, v.key)
		case v.typ == seriesType && k.inexact.series:
			series = append(series, v.key)
		}
	}
	links, err := k.readLinks(series)
	for _, key := range series {
		inexact = append(inexact, key)
		if links[key].HasSource { // Its rule names this key.
			inexact = append(inexact, links[key].Source)
		}
		for _, rule := range links[key].Rules {
			inexact = append(inexact, rule.Destination)
		}
	}
	return inexact, err
}
