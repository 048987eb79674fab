package catalog

import "slices"

// leg is a part of one branch's stream.
type leg struct {
	branch   *branch
	from, to int64
}

// route is how the data at an offset is rebuilt. The base belongs to the branch of the first leg.
type route struct {
	base *base
	legs []leg
}

// reach returns the lowest offset from which the branch has every byte up to offset.
func (b *branch) reach(offset int64) int64 {
	for _, r := range slices.Backward(b.runs) {
		if !r.broken && r.from < offset && offset <= r.to {
			offset = r.from
		}
	}
	return offset
}

// route returns the route from the newest base, or nil.
func (c *Catalog) route(b *branch, offset int64) *route {
	return c.search(b, offset, map[leg]bool{})
}

func (c *Catalog) search(b *branch, offset int64, tried map[leg]bool) *route {
	own := leg{b, b.reach(offset), offset}
	if tried[own] {
		return nil
	}
	tried[own] = true
	for _, x := range slices.Backward(b.bases) {
		if at := x.name.Offset; own.from <= at && at <= offset {
			return &route{x, []leg{{b, at, offset}}}
		}
	}
	if own.from != b.Fork || b.Parent == "" {
		return nil
	}
	for _, parent := range slices.Backward(c.branches) {
		// Another lineage applies its own retention, so nothing may depend on it.
		if parent.ReplID != b.Parent || parent.Lineage != b.Lineage && parent.Lineage != b.Renamed {
			continue
		}
		if r := c.search(parent, b.Fork, tried); r != nil {
			r.legs = append(r.legs, own)
			return r
		}
	}
	return nil
}

func (c *Catalog) judgeRuns(b *branch) {
	for i, r := range b.runs {
		continues := i > 0 && b.runs[i-1].restorable && b.runs[i-1].to == r.from
		r.restorable = !r.broken && b.layouts[r.layout] != nil && (continues || c.purpose == searching || c.route(b, r.from) != nil)
	}
}
