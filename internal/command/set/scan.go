package set

import (
	"clusternode/internal/command/core"
	"clusternode/keyspace"
)

func costOfSscan(c *core.Ctx) int64 { return core.CostOfValueScan(c.Args, "", core.SetLen(&c.Keys[0])) }

func sscan(c *core.Ctx) {
	var scan core.ValueScan
	e, ok := scan.Begin(c, keyspace.TypeSet, "")
	if !ok {
		return
	}
	s := core.SetOf(&c.Keys[0], e)
	scan.End(c, s.Scan(scan.Cursor, scan.Count, func(m []byte) {
		if scan.Matches(m) {
			scan.List.Add(m)
		}
	}))
}
