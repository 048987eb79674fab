package datasync

import (
	"bytes"
	"errors"
	"io"

	"clusternode/internal/admin/client"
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
		a.inexact.series = true
		a.inexact.add(a.key)
	}
	return nil
}

// addLinkedSeries adds a series and its destinations to found.
func addLinkedSeries(source *client.Conn, key string, found map[string]client.SeriesLinks) error {
	if _, known := found[key]; known {
		return nil
	}
	info, err := source.Do("TS.INFO", key)
	if err != nil {
		return err
	}
	found[key] = client.ParseSeriesLinks(info)
	for _, rule := range found[key].Rules {
		found[rule.Destination] = client.SeriesLinks{Source: key, HasSource: true}
	}
	return nil
}
