package datasync

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/datatype/json/dialect"
)

// Replaying the commands of Redis does not reproduce a top-k sketch, which uses random numbers, or a t-digest, which
// reads change too. Nor does it reproduce the rounding in JSON arrays that Redis packs in 16 or 32 bits, or the
// automatic timestamps of TS.INCRBY. Such keys are copied again during the cutover.

const jsonType = "ReJSON-RL"

var inexactTypes = []string{"TopK-TYPE", "TDIS-TYPE"}

const (
	// maxInexactBytes bounds the memory for the names of one shard.
	maxInexactBytes = 8 << 20
	// maxDocumentBytes is the bound for adding JSON keys. Few of them really differ, so they must not prolong the pause much.
	maxDocumentBytes = 1 << 20
	// recopyBatch is the number of values that are in memory together.
	recopyBatch = 32
)

// inexactKeys has the names of the keys to copy again. They apply to all databases, which covers MOVE and SWAPDB.
type inexactKeys struct {
	names  map[string]bool
	bytes  int
	scan   bool // the names are incomplete
	series bool // some are time series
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

// recopyInexact needs a paused source and stopped shards. A failure does not end the cutover, because the target's
// sketches have counted the same items.
func (y *Syncer) recopyInexact(ctx context.Context, p *sourcePause) {
	for _, sh := range y.shards {
		if len(sh.engine.inexact.names) == 0 {
			continue
		}
		r := recopier{syncShard: sh, deadline: p.ends.Add(-y.o.Pause / 2), targets: map[string]*client.Conn{}}
		if err := r.run(ctx); err != nil {
			y.report.Notice(fmt.Sprintf("Cannot copy the top-k, t-digest, JSON and time series keys of slots %s again: %v", shortSlots(&sh.slots), err))
			for name := range sh.engine.inexact.names {
				sh.Differs(inexactSketch, []byte(name))
			}
		}
	}
}

// recopier copies the inexact keys of one shard.
type recopier struct {
	*syncShard
	deadline time.Time
	targets  map[string]*client.Conn // by address
}

func (r *recopier) run(ctx context.Context) error {
	for _, p := range r.connections().targets {
		c, _, err := r.y.target.connect(ctx, &p)
		if err != nil {
			return err
		}
		defer c.Close()
		r.targets[p.addr] = c
	}
	return r.y.source.each(ctx, []string{r.engine.Status().Source}, func(source *client.Conn) error {
		return eachDatabase(source, r.engine.target.Layout.Databases.Target, func(db database) error {
			to, _ := r.engine.target.Layout.target(db.index)
			return r.engine.inexact.pages(source, func(keys []string) error { return r.copyKeys(source, keys, db.index, to) })
		})
	})
}

func (r *recopier) copyKeys(source *client.Conn, keys []string, fromDB, toDB int64) error {
	pinning := r.engine.target.Layout.Source
	keys = slices.DeleteFunc(keys, func(key string) bool { return !r.slots.Has(pinning.Of(int(fromDB), []byte(key))) })
	for {
		if time.Now().After(r.deadline) {
			return errors.New("half of --pause has passed")
		}
		if len(keys) == 0 {
			return nil
		}
		n := min(len(keys), recopyBatch)
		restores, err := r.fetch(source, keys[:n])
		if err == nil {
			err = r.send(restores, toDB)
		}
		if err != nil {
			return err
		}
		keys = keys[n:]
	}
}

// fetch returns a RESTORE command for each key that has an inexact type, and for the destinations of series.
func (r *recopier) fetch(source *client.Conn, keys []string) ([][]string, error) {
	var reads [][]string
	for _, key := range keys {
		reads = append(reads, []string{"TYPE", key})
	}
	types, err := source.All(reads...)
	if err != nil {
		return nil, err
	}
	var inexact []string
	series := map[string]client.SeriesLinks{}
	for i, key := range keys {
		switch name := types[i].Str; {
		case slices.Contains(inexactTypes, name), name == jsonType:
			inexact = append(inexact, key)
		case name == seriesType && r.engine.inexact.series:
			if err := addLinkedSeries(source, key, series); err != nil {
				return nil, err
			}
		}
	}
	return r.dump(source, slices.AppendSeq(inexact, maps.Keys(series)), series)
}

// dump returns a RESTORE command for each key.
func (r *recopier) dump(source *client.Conn, keys []string, series map[string]client.SeriesLinks) (restores [][]string, err error) {
	var reads [][]string
	for _, key := range keys {
		reads = append(reads, []string{"DUMP", key}, []string{"PEXPIRETIME", key})
	}
	replies, err := source.All(reads...)
	if err != nil {
		return nil, err
	}
	target := r.engine.target
	for i := 0; i < len(reads); i += 2 {
		key := reads[i][1]
		at, _ := strconv.ParseInt(replies[i+1].Str, 10, 64) // an integer reply
		if at == -2 {
			continue // it has expired
		}
		if at > 0 {
			if at, err = target.expiry(at); err != nil {
				return nil, err
			}
		}
		payload := []byte(replies[i].Str)
		if links := series[key]; links.HasSource || len(links.Rules) > 0 {
			if payload, err = target.Converter.LinkSeries(payload, links); err != nil {
				return nil, keyError([]byte(key), err)
			}
		}
		if payload, _ = target.Converter.Fit(payload, target.Versions); payload == nil {
			return nil, keyError([]byte(key), errors.New("the target cannot read its RDB version"))
		}
		restores = append(restores, []string{"RESTORE", key, strconv.FormatInt(max(at, 0), 10), string(payload), "REPLACE", "ABSTTL"})
	}
	return restores, nil
}

func (r *recopier) send(restores [][]string, db int64) error {
	for _, p := range r.connections().targets {
		var commands [][]string
		for _, restore := range restores {
			if p.slots.Has(r.engine.target.Layout.Target.Of(int(db), []byte(restore[1]))) {
				commands = append(commands, restore)
			}
		}
		if len(commands) == 0 {
			continue
		}
		c := r.targets[p.addr]
		if _, err := c.Do("SELECT", strconv.FormatInt(db, 10)); err != nil {
			return err
		}
		if _, err := c.All(commands...); err != nil {
			return err
		}
	}
	return nil
}
