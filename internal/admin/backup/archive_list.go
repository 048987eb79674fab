package backup

import (
	"context"
	"time"

	"clusternode/internal/storage/archive/catalog"
	"clusternode/slots"
)

// Listing is what `archive list` prints as JSON.
type Listing struct {
	Lineages []ListedLineage `json:"lineages"`
	Problems []string        `json:"problems"`
}

// ListedLineage describes the archive of one cluster or standalone server.
type ListedLineage struct {
	ID         string `json:"id"`
	Standalone bool   `json:"standalone"`
	Abandoned  bool   `json:"abandoned"`
	Bytes      int64  `json:"bytes"`
	Periods    []Span `json:"periods"` // both ends can be restored
	Gaps       []Span `json:"gaps"`    // what lies between the ends cannot
}

// Span is a range of times, in RFC 3339.
type Span struct {
	From string `json:"from"`
	To   string `json:"to"`
}

func span(from, to time.Time) Span { return Span{catalog.FormatTime(from), catalog.FormatTime(to)} }

// List returns the times at which a set of slots can be restored. nil stands for all slots.
func (a *Archive) List(ctx context.Context, set *slots.Set) (*Listing, error) {
	return a.list(ctx, set, nil)
}

func (a *Archive) list(ctx context.Context, set *slots.Set, damaged []*catalog.ObjectError) (*Listing, error) {
	c, err := catalog.Load(ctx, a.Store, catalog.Options{Lineage: a.Lineage, Exclude: namesOf(damaged)})
	if err != nil {
		return nil, err
	}
	if a.Lineage != "" || a.Tenant != "" || len(c.Lineages) == 0 {
		l, err := c.Choose(a.Lineage)
		if err != nil {
			return nil, err
		}
		c.Lineages = []*catalog.Lineage{l}
		c.Problems = l.Problems()
	}
	if a.Tenant != "" {
		if set, err = a.tenantSlots(ctx, c.Lineages[0]); err != nil {
			return nil, err
		}
	}
	out := &Listing{Problems: []string{}}
	for _, l := range c.Lineages {
		out.Lineages = append(out.Lineages, listLineage(l, set))
		if other := l.Outlived(); other != "" {
			a.Warn(outlivedWarning(other))
		}
	}
	for _, p := range uniqueProblems(damaged, c.Problems) {
		out.Problems = append(out.Problems, p.Error())
	}
	return out, nil
}

func listLineage(l *catalog.Lineage, set *slots.Set) ListedLineage {
	out := ListedLineage{ID: l.ID, Standalone: l.Standalone, Abandoned: l.Abandoned, Bytes: l.Bytes, Periods: []Span{}, Gaps: []Span{}}
	periods := l.Periods(set)
	for i, p := range periods {
		out.Periods = append(out.Periods, span(p.From, p.To))
		if i+1 < len(periods) {
			out.Gaps = append(out.Gaps, span(p.To, periods[i+1].From))
		} else if set == nil && l.Last.Sub(p.To) > usualSpread { // Only some shards went on.
			out.Gaps = append(out.Gaps, span(p.To, l.Last))
		}
	}
	return out
}
