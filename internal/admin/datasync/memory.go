package datasync

import (
	"fmt"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/savings"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/units"
)

// keyMemory is the memory that the node's keys take, including their hash tables.
func (n syncNode) keyMemory() int64 {
	if n.keys == 0 {
		return 0
	}
	size := client.InfoNumber(n.info, "used_memory")
	for _, other := range []string{
		"used_memory_startup", "mem_clients_normal", "mem_total_replication_buffers", "mem_aof_buffer",
		"mem_cluster_links", "used_memory_scripts",
	} {
		size -= client.InfoNumber(n.info, other)
	}
	return max(int64(float64(size)*(float64(n.keys)/float64(n.keys+n.otherKeys))), n.dataSize())
}

// compressionSaving is how much more memory the node's keys take without value-compression.
func (n syncNode) compressionSaving() int64 {
	return int64(float64(topology.CompressionSaving(n.info)) * float64(n.keys) / float64(max(n.keys+n.otherKeys, 1)))
}

// plainMemory is keyMemory without value-compression.
func (n syncNode) plainMemory() int64 { return n.keyMemory() + n.compressionSaving() }

// checkMemory assumes that a shard's data is spread evenly over its slots, and takes up to a tenth more memory on the
// target. The target cannot evict during the sync. The sources are sampled only if their plain size does not fit.
func (y *Syncer) checkMemory(sources, targets []syncNode) error {
	y.warnOfPlainLists(sources, targets)
	var compressed []compressedSize // by source
	for _, target := range targets {
		info := func(name string) int64 { return client.InfoNumber(target.info, name) }
		overhead := max(0, info("used_memory")-info("mem_not_counted_for_evict")-target.keyMemory())
		sum := func(size func(source int) float64) (bytes int64) {
			for i, source := range sources {
				bytes += int64(size(i) * y.target.accepts.Layout.share(source, &target.Slots))
			}
			return bytes
		}
		need := sum(func(i int) float64 { return float64(sources[i].plainMemory()) })
		need += need/10 + overhead
		least, limit, how := need, info("maxmemory"), ""
		if limit > 0 && need > limit && target.Compresses() {
			var err error
			if compressed == nil {
				compressed, err = y.sampleSources(sources, savings.ReadLimits(target.Conn))
			}
			if isWithheld(err) {
				y.report.Warning(fmt.Sprintf("%s needs about %s without compression, and its maxmemory is %s. "+
					"The source withholds RANDOMKEY, TYPE, MEMORY USAGE or DUMP, "+
					"so the compressed size is unknown. %s", target.Addr, units.FormatSize(need), units.FormatSize(limit), mayNotFit))
				continue
			}
			if err != nil {
				return y.o.ExplainSourceReply(err)
			}
			need = sum(func(i int) float64 { return compressed[i].likely })
			need += need/10 + overhead
			least = sum(func(i int) float64 { return compressed[i].least }) + overhead
			how = " with compression"
		}
		if limit > 0 && least > limit {
			return fmt.Errorf("%s needs about %s for its slots%s, but its maxmemory is %s, "+
				"and it cannot evict keys during the sync: raise maxmemory until the sync has ended, or add shards",
				target.Addr, units.FormatSize(need), how, units.FormatSize(limit))
		}
		if limit > 0 && need > limit {
			y.report.Warning(fmt.Sprintf("%s may need %s for its slots%s, but its maxmemory is %s. %s",
				target.Addr, units.FormatSize(need), how, units.FormatSize(limit), mayNotFit))
		}
		if client.InfoField(target.info, "maxmemory") == "" {
			y.report.Warning(target.Addr + " does not report its maxmemory. Make sure that it evicts no keys.")
		}
		if memory := client.InfoNumber(target.info, "total_system_memory"); memory > 0 && need > memory {
			y.report.Warning(fmt.Sprintf("%s needs about %s for its slots, but its host or container has %s.",
				target.Addr, units.FormatSize(need), units.FormatSize(memory)))
		}
	}
	return nil
}

// warnOfPlainLists warns if a target would decompress the source's lists, whose plain size no server reports.
func (y *Syncer) warnOfPlainLists(sources, targets []syncNode) {
	const directive = "list-compress-depth"
	for _, source := range sources {
		depth := source.Setting(directive)
		if depth == "" || depth == "0" { // "" if the source withholds it
			continue
		}
		if at := slices.IndexFunc(targets, func(n syncNode) bool { return n.Setting(directive) == "0" }); at >= 0 {
			y.report.Warning(fmt.Sprintf("%s compresses lists and %s does not, so they may need much more memory "+
				"there. Set %s %s on all nodes of the target before the sync.",
				source.Addr, targets[at].Addr, directive, depth))
		}
		return
	}
}

const mayNotFit = "The sync fails if the data does not fit."
