package shard

import (
	"context"

	"clusternode/internal/encoding/varint"
	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/index"
	"clusternode/internal/search/plan"
	"clusternode/slots"
)

// A reference is what a cursor keeps of a document whose row it has not loaded. It does not name a
// shard, so it stays valid when the document's slot moves.

func codeReference(c *coder, hit *index.Hit) {
	integer(c, &hit.Slot, slots.Count-1)
	c.bits(&hit.Digest)
	scored := hit.Score != 0
	if c.flag(&scored); scored {
		c.float(&hit.Score)
	}
	list(c, &hit.Distances, (*coder).float)
}

// referenceOf returns aggregate.Row.Reference, which lacks the key.
func (c *coder) referenceOf(hit *index.Hit) string {
	c.Rest = c.Rest[:0]
	codeReference(c, hit)
	return string(c.Rest)
}

// Reference returns the reference for a row of a plan with Ordering.
func Reference(row *aggregate.Row) []byte {
	return append(varint.AppendBytes(make([]byte, 0, 2+len(row.Key)+len(row.Reference)), row.Key), row.Reference...)
}

// KeyOf returns the key in a reference.
func KeyOf(reference []byte) string { return (&varint.Reader{Rest: reference}).Text() }

// LoadReferences returns the documents that still match, in the same order and with their old scores.
func LoadReferences(ctx context.Context, e Evaluator, p *plan.Plan, references [][]byte) ([]*Document, error) {
	room := newBudget(p)
	if err := room.spend(len(references) * (2*documentSize + rowSize(p))); err != nil {
		return nil, err
	}
	hits, documents := make([]index.Hit, len(references)), make([]*Document, len(references))
	distances := len(p.Selections[plan.Main].Query.Distances())
	for i, reference := range references {
		c := coder{Reader: varint.Reader{Rest: reference}, reading: true}
		blob(&c, &hits[i].Key)
		codeReference(&c, &hits[i])
		c.check(len(hits[i].Distances) == distances)
		if err := c.finish(); err != nil {
			return nil, err
		}
		documents[i] = &Document{Hit: hits[i]}
	}
	if !p.Selections[plan.Main].Loads {
		return documents, nil
	}
	if err := e.Load(ctx, documents); err != nil {
		return nil, err
	}
	present := documents[:0]
	for i, d := range documents {
		if d.state != gone {
			d.Hit = hits[i]
			present = append(present, d)
		}
	}
	return present, nil
}

// Load implements Evaluator.
func (l *Local) Load(ctx context.Context, documents []*Document) error {
	l.ownHits = false
	return l.load(ctx, plan.Main, documents)
}

// Load implements Evaluator. It asks both shards of a slot that migrates key by key.
func (g *Group) Load(ctx context.Context, documents []*Document) error {
	asked, originals := make([]*Document, 0, len(documents)), make([]*Document, 0, len(documents))
	for _, d := range documents {
		holders := 0
		for shard := range g.round.Shards() {
			if g.round.Has(shard, d.Slot) {
				asked, originals = append(asked, &Document{Hit: d.Hit, shard: shard}), append(originals, d)
				holders++
			}
		}
		if holders == 0 {
			return errMalformed
		}
		d.state = gone
	}
	if err := g.load(ctx, plan.Main, asked); err != nil {
		return err
	}
	for i, d := range asked {
		if d.state != gone {
			*originals[i] = *d
		}
	}
	return nil
}
