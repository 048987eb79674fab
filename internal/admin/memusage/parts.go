package memusage

import (
	"math"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// Data that the keys do not explain is reported from this size and share on. Less is normal: the two sizes are read at
// different times, and Redis counts various small allocations as data.
const (
	leastUnattributed      = 2 << 20
	leastUnattributedShare = 0.05
)

var partOrder = []PartName{
	PartKeys, PartUnattributed, PartIndexes, PartClients, PartBacklog, PartReplicas, PartAOF, PartLinks, PartScripts, PartOverhead, PartTenantRest,
}

// parts are shares of used_memory, in bytes.
type parts map[PartName]int64

func (p parts) sum() (bytes int64) {
	for _, n := range p {
		bytes += n
	}
	return bytes
}

func (p parts) list() (list []Part) {
	for _, name := range partOrder {
		if p[name] != 0 || name == PartKeys {
			list = append(list, Part{name, p[name]})
		}
	}
	return list
}

// divide divides the node's used_memory, or the share that a tenant has of it.
func (s *survey) divide(tenant string) parts {
	switch tenant {
	case "":
		return s.divideNode()
	case topology.NoTenant: // Nodes keep no separate account for these databases.
		return parts{PartKeys: int64(math.Round(s.keyBytes()))}
	}
	used := client.InfoPart(client.InfoField(s.info, "tenant_"+tenant), "used_memory")
	keys := s.fitKeys(used)
	return parts{PartKeys: keys, PartTenantRest: used - keys}
}

func (s *survey) divideNode() parts {
	field := func(name string) int64 { return client.InfoNumber(s.info, name) }
	p := parts{
		PartIndexes: s.indexBytes, PartClients: field("mem_clients_normal"), PartScripts: field("used_memory_scripts"),
		PartBacklog: field("mem_replication_backlog"), PartReplicas: field("mem_clients_slaves"),
	}
	if client.InfoField(s.info, "mem_allocator") != "arena" { // clusternode does not count these in used_memory.
		p[PartAOF] = field("mem_aof_buffer")
		p[PartLinks] = field("mem_cluster_links")
	}
	available := field("used_memory") - p.sum()
	p[PartKeys] = s.fitKeys(available)
	data := min(field("used_memory_dataset"), available)
	unattributed := data - p[PartKeys]
	if unattributed >= max(leastUnattributed, int64(leastUnattributedShare*float64(data))) {
		p[PartUnattributed] = unattributed
	}
	p[PartOverhead] = field("used_memory") - p.sum()
	return p
}

// fitKeys scales the sizes of the keys down if they exceed the available memory, and returns their sum. An estimate can
// be too high, and keys can be written after used_memory was read.
func (s *survey) fitKeys(available int64) int64 {
	available = max(available, 0)
	bytes := s.keyBytes()
	if bytes <= float64(available) {
		return int64(math.Round(bytes))
	}
	factor := float64(available) / bytes
	s.grew = !s.estimated && factor < 1-leastUnattributedShare
	for of, total := range s.totals {
		s.totals[of] = amount{total.keys, total.bytes * factor}
	}
	for i := range s.samples {
		s.samples[i].standsFor.bytes *= factor
	}
	return available
}

// bytesOf returns the size of a part.
func bytesOf(list []Part, name PartName) int64 {
	if at := slices.IndexFunc(list, func(p Part) bool { return p.Name == name }); at >= 0 {
		return list[at].Bytes
	}
	return 0
}
