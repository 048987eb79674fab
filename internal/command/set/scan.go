package set

import (
	"clusternode/internal/command/core"
	"clusternode/keyspace"
)

func costOfSscan(c *core.Ctx) int64 { return core.CostOfValueScan(c.Args, core.SetLen(&c.Keys[0])) }

func sscan(c *core.Ctx) {
	core.ScanValue(c, keyspace.TypeSet, c.Args, func(e keyspace.Entry, cursor uint64, o *core.ValueScanOptions, list *core.BulkList) uint64 {
		s := core.SetOf(&c.Keys[0], e)
		return s.Scan(cursor, o.Count, func(m []byte) {
			if o.Matches(m) {
				list.Add(m)
			}
		})
	})
}
