package catalog

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/storage/archive/format"
)

// Lineage is the archive of one cluster, or of one standalone server and its replicas.
type Lineage struct {
	ID         string
	Standalone bool
	// Abandoned means that its nodes have become replicas or have moved to another lineage.
	Abandoned   bool
	Bytes       int64
	First, Last time.Time // of its marks

	catalog  *Catalog
	branches []*branch
	copied   bool // it shares its folder with the original
}

// groupLineages assigns each branch to a lineage. A copy of a cluster writes to the folder of the original until it
// notices that, so its branches are told apart here.
func (c *Catalog) groupLineages() {
	byID, renamed := map[string]*branch{}, map[string]string{}
	current := func(id string) string {
		for renamed[id] != "" {
			id = renamed[id]
		}
		return id
	}
	for _, b := range c.branches {
		byID[b.Folder.Branch] = b
		if from, to := current(b.Renamed), current(b.Lineage); from != "" && from != to {
			renamed[from] = to
		}
	}
	for _, b := range c.branches {
		if before := byID[b.After]; before != nil && before.Generation < b.Generation {
			b.after = before
		}
	}
	for _, b := range c.branches {
		isCopyOf := func(earlier *branch) bool { return c.isCopyOf(b, earlier) }
		mayBeCopyOf := func(earlier *branch) bool { return c.mayBeCopyOf(b, earlier) }
		l := c.lineage(current(b.Lineage) + c.suffix)
		if b.after != nil && b.after.lineage != nil && b.after.Lineage == b.Lineage {
			l, b.copied = b.after.lineage, b.after.copied
		}
		for {
			proven := slices.ContainsFunc(l.branches, isCopyOf)
			if !proven && !slices.ContainsFunc(l.branches, mayBeCopyOf) {
				break
			}
			l = c.lineage(l.ID + "-copy")
			l.copied = true
			b.copied = b.copied || proven
		}
		b.lineage = l
		l.branches = append(l.branches, b)
	}
	for _, l := range c.Lineages {
		l.findSuperseded()
		l.summarize()
	}
}

func (c *Catalog) lineage(id string) *Lineage {
	if i := slices.IndexFunc(c.Lineages, func(l *Lineage) bool { return l.ID == id }); i >= 0 {
		return c.Lineages[i]
	}
	l := &Lineage{ID: id, catalog: c}
	c.Lineages = append(c.Lineages, l)
	return l
}

func (b *branch) descendsFrom(ancestor *branch) bool {
	for b != nil && b != ancestor {
		b = b.after
	}
	return b != nil
}

func (l *Lineage) summarize() {
	newest := map[string]*branch{} // by shard
	var running time.Duration
	for _, b := range l.branches {
		newest[b.Shard] = b
		l.Bytes += b.bytes
		l.Standalone = l.Standalone || b.Standalone
		if len(b.runs) == 0 {
			continue
		}
		running += time.Duration(b.lastTime()-b.Began) * time.Millisecond
		if first := time.UnixMilli(b.runs[0].start); l.First.IsZero() || first.Before(l.First) {
			l.First = first
		}
		if last := time.UnixMilli(b.clip(b.lastTime())); last.After(l.Last) {
			l.Last = last
		}
	}
	// A lineage that has run for long may be the one that the user wants, however it ended.
	l.Abandoned = running < 10*time.Minute
	for _, b := range newest {
		joinedAnother := l.Standalone && b.end.Reason == format.Demoted && (l.copied || len(l.branches) == 1)
		l.Abandoned = l.Abandoned && (joinedAnother || b.end.Reason == format.Moved)
	}
}

// Choose returns the lineage with an ID. For "", it returns the only one, not counting abandoned ones if there are others.
func (c *Catalog) Choose(id string) (*Lineage, error) {
	var candidates []*Lineage
	var list strings.Builder
	for _, l := range c.Lineages {
		if l.ID == id || id == "" && (!l.Abandoned || len(c.Lineages) == 1) {
			candidates = append(candidates, l)
		}
		if fmt.Fprintf(&list, "\n  %s", l.ID); !l.First.IsZero() {
			fmt.Fprintf(&list, "  %s to %s", FormatTime(l.First), FormatTime(l.Last))
		}
	}
	switch {
	case len(candidates) == 1:
		return candidates[0], nil
	case len(c.Lineages) == 0:
		return nil, errors.New("there is no archive at this URL")
	case id != "":
		return nil, fmt.Errorf("the archive has no lineage %q. It has these:%s", id, &list)
	}
	return nil, fmt.Errorf("several clusters or servers have written to this archive. Choose one with --lineage:%s", &list)
}

// Problems returns those of the catalog that are in the lineage's folders. A copy shares its folder with the original.
func (l *Lineage) Problems() []*ObjectError {
	return slices.DeleteFunc(slices.Clone(l.catalog.Problems), func(p *ObjectError) bool {
		return !slices.ContainsFunc(l.branches, func(b *branch) bool { return strings.HasPrefix(p.Name, b.Lineage+"/") })
	})
}
