package datasync

import (
	"bytes"
	"errors"
	"io"

	"clusternode/internal/admin/client"
	"clusternode/rdb"
	"clusternode/resp"
	"clusternode/slots"
)

const seriesType = "TSDB-TYPE"

var errRuleAcrossSlots = errors.New("its compaction rule links keys of different slots, which a cluster cannot do: " +
	"RENAME them on the source so that they share a hash tag, or sync into a pinned database or tenant")

// requireLinksInSlot checks the payload in a.value. The target would accept it, and then stop compacting.
func (a *applier) requireLinksInSlot() error {
	db, _ := a.target.Layout.target(a.out.db)
	wasSharded := a.slots.Len() < slots.Count && !a.target.Layout.Source.Pins(int(a.out.db))
	if wasSharded || a.target.Standalone || a.target.Layout.Target.Pins(int(db)) {
		return nil
	}
	a.target.converting.Lock()
	defer a.target.converting.Unlock()
	payload := make([]byte, a.value.size)
	if _, err := io.ReadFull(a.value.reader(), payload); err != nil {
		return err
	}
	across, err := a.target.Converter.LinksAcrossSlots(a.key, payload)
	if across {
		return errRuleAcrossSlots
	}
	return err
}

// addSamples divides TS.MADD by key, because a standalone source may mix slots.
func (a *applier) addSamples(in *commandReader) (err error) {
	for in.left > 0 {
		if a.key, err = in.word(a.key); err != nil {
			return err
		}
		l, err := a.out.keyCommand("ts.madd", a.key, 2)
		if err == nil {
			err = in.forward(l.encoder, 2)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// incrementSeries forwards TS.INCRBY or TS.DECRBY. Redis replicates them without the time of its
// clock, so the target's sample gets a later one until the cutover copies the series again.
func (a *applier) incrementSeries(name string, in *commandReader) error {
	l, err := a.out.keyCommand(name, a.key, in.left)
	if err != nil {
		return err
	}
	var word []byte
	exact, isTime := false, false
	for in.left > 0 {
		if word, err = in.word(word); err != nil {
			return err
		}
		l.bytes(word)
		exact = exact || isTime && string(word) != "*"
		isTime = bytes.EqualFold(word, []byte("TIMESTAMP"))
	}
	if !exact {
		a.inexact.addSeries(a.key)
	}
	return nil
}

// readLinks returns the compaction rules in which a series takes part. It returns none for a key that has changed.
func (k *copier) readLinks(keys []string) (map[string]client.SeriesLinks, error) {
	for _, key := range keys {
		k.request("TS.INFO", key)
	}
	err := k.send()
	links := map[string]client.SeriesLinks{}
	for i := 0; i < len(keys) && err == nil; i++ {
		var info resp.Value
		if info, err = k.reply(); errors.Is(err, errChanged) {
			err = nil
		}
		links[keys[i]] = client.ParseSeriesLinks(info)
	}
	return links, err
}

// copySeries copies time series from Redis, whose DUMP omits their rules.
func (k *copier) copySeries(keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	links, err := k.readLinks(keys)
	if err != nil {
		return err
	}
	return k.dump(keys, func(key string, meta keyMetadata) error {
		payload, err := rdb.InspectPayload(&k.value, k.value.size)
		if err == nil && payload.MayLink() && (links[key].HasSource || len(links[key].Rules) > 0) {
			err = k.addLinks(links[key])
		}
		if err != nil {
			return err
		}
		return k.restore(meta)
	})
}

// addLinks changes the payload in k.value.
func (k *copier) addLinks(links client.SeriesLinks) error {
	k.target.converting.Lock()
	defer k.target.converting.Unlock()
	payload, err := io.ReadAll(k.value.reader())
	if err == nil {
		payload, err = k.target.Converter.LinkSeries(payload, links)
	}
	if err == nil {
		k.value.reset()
		_, err = k.value.Write(payload)
	}
	return err
}
