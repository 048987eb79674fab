package assess

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/setup"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

const (
	gib = 1 << 30
	// fill is the part of maxmemory that the data may take. The rest is for the replication backlog, clients' buffers, the
	// error of the estimate and growth.
	fill = 2.0 / 3
	// tenantPart is the part of maxmemory that the tenant gets as its limit.
	tenantPart = 0.9
	// shardData is the most data that a shard should have, if the keys can be spread.
	shardData = 8 * gib
	// leastHostMemory leaves room for the operating system.
	leastHostMemory = 2 * gib
	// These limits of a pinned tenant are in docs/develop/tenants.md.
	pinnedBytes       = 32 * gib
	pinnedLargeValues = 500_000

	defaultDatabases = 16 // of a cluster that init sets up
	tenantName       = "app"
	profilePath      = "prod/profile"
)

// plan is the new cluster, and the place of the data in it.
type plan struct {
	source   *source
	settings settings
	tenant   bool // otherwise the data goes into the cluster's own databases
	pinned   bool
	cache    bool
	size     Size
}

func newPlan(s *source, need Need, carried settings, memory estimate, n *notes) *plan {
	p := &plan{source: s, settings: carried, tenant: !s.Cluster && len(s.Databases) <= slots.TenantDatabases, pinned: need != NotNeeded}
	p.cache = strings.HasPrefix(carried["maxmemory-policy"], "allkeys-") && s.field("aof_enabled") != "1"
	if p.cache {
		n.find(Note, KindSetting, "cache", "The source evicts any key and has no AOF, so the commands set up a cache, which keeps no files. Omit --cache if the data must survive a restart.")
	}
	if !p.pinned && !s.Cluster {
		s.checkSplitCommands(n)
	}
	s.checkClients(carried, n)
	p.checkDatabases(n)
	p.chooseSize(memory, n)
	return p
}

func (p *plan) lastDatabase() int { return slices.Max(append([]int{0}, p.source.Databases...)) }

// renumbers reports whether the databases must get other numbers in the tenant.
func (p *plan) renumbers() bool { return p.tenant && p.lastDatabase() >= slots.TenantDatabases }

func (p *plan) checkDatabases(n *notes) {
	switch {
	case p.renumbers():
		n.find(Warning, KindSetting, "databases", "A tenant has only the databases 0 to 15, and the source has keys in database %d. The commands give such databases other numbers with --map-db, which the application must then select.", p.lastDatabase())
	case !p.tenant && !p.source.Cluster && p.pinned:
		n.find(Warning, KindSetting, "databases", "The source has keys in %d databases, and a tenant has 16. The commands use the cluster's own databases through the proxy port, where database 0 is sharded and the others are pinned. "+
			"If database 0 needs several keys in one slot, move it into a tenant with --map-db 0=0.", len(p.source.Databases))
	}
}

func (p *plan) chooseSize(memory estimate, n *notes) {
	total := float64(memory.Bytes)
	shards := 1
	if !p.pinned {
		shards = max(int(math.Ceil(total/shardData)), p.source.Shards)
	}
	// More shards do not make the one with the largest slot smaller.
	if useful := int(math.Ceil(total / float64(max(memory.LargestSlot, 1)))); useful < shards {
		shards = max(useful, p.source.Shards)
	}
	shards = min(shards, slots.Count)
	largest := largestShard(memory, shards)
	share := setup.MemoryPercent / 100
	host := max(math.Ceil(largest/fill/share/gib)*gib, leastHostMemory)
	p.size = Size{Shards: shards, Hosts: max(2*shards, 3), HostMemory: int64(host), MaxMemory: int64(host * share), ShardData: int64(largest)}

	if slot := float64(memory.LargestSlot); shards > 1 && slot > total/float64(shards)/2 && slot > leastDoubt {
		n.find(Warning, KindSize, "slot", "One key or hash tag takes %s. It cannot be divided among shards, so the hosts are sized for the shard that has it.", topology.FormatBytes(memory.LargestSlot))
	}
	// An arena has one table for its pages of small values and for its large values.
	usedShare := max(total-memory.large.size, 0)/pinnedBytes + memory.large.keys/pinnedLargeValues
	if p.pinned && p.tenant && (total > pinnedBytes || usedShare > 1) {
		n.find(Problem, KindSize, "pinned", "A pinned tenant holds at most 32 GiB, or about 500,000 values or elements larger than 16 KiB, and the data is %s with %.0f such values. "+
			"Divide it among several tenants, or give the keys of each command one hash tag and use a sharded tenant.", topology.FormatBytes(memory.Bytes), memory.large.keys)
	}
	if limit := p.source.sum("maxmemory"); limit > 2*p.source.UsedMemory && limit > p.size.MaxMemory*int64(shards) {
		n.find(Note, KindSize, "growth", "The size is for today's data. The source may grow to its maxmemory of %s; if you expect that, choose larger hosts.", topology.FormatBytes(limit))
	}
}

// largestShard returns the bytes of the fullest shard. The largest slot may be in any of them.
func largestShard(memory estimate, shards int) float64 {
	total := float64(memory.Bytes)
	slot := min(float64(memory.LargestSlot), total)
	largest := slot + (total-slot)/float64(shards)
	for part := range slices.Chunk(memory.bySlot, (slots.Count+shards-1)/shards) {
		var sum float64
		for _, bytes := range part {
			sum += bytes
		}
		largest = max(largest, sum)
	}
	return min(largest, total)
}

// steps returns the commands for the move. HOST1 and so on are their only placeholders.
func (p *plan) steps(sourceFlags []string) []Step {
	steps := []Step{
		{"Write the files of the new cluster, with your hosts in place of HOST1 and the others", topology.ShellCommand(p.initCommand())},
		{Description: "Copy the folders to the hosts and start the nodes, as init says"},
	}
	var scope []string
	switchTo := "the new cluster"
	if p.tenant {
		scope = []string{"--tenant", tenantName}
		switchTo = "the tenant's URL"
		steps = append(steps, Step{"Create the tenant, which prints the application's URL", clusterCommand("tenant", p.tenantArguments()...)})
	} else {
		steps = append(steps, Step{"Repeat this until it reports no problem, and create the application's ACL users, which are not copied", clusterCommand("check")})
	}
	if p.source.view.Proxy != nil { // The address and the login that sync needs are unknown.
		return append(steps, Step{Description: "Copy the data from a node's client port with an administrator's login, as in docs/develop/tenants.md#move-a-tenant-out"})
	}
	if p.source.view.Shared().Tenants > 0 {
		scope = append(scope, "--from-tenant", topology.NoTenant, "--tenant", topology.NoTenant)
	}
	scope = slices.Concat(sourceFlags, scope, p.databaseOptions())
	return append(steps,
		Step{"Copy the data, and cut over when sync asks", clusterCommand("sync", slices.Concat([]string{"--from", p.source.Addr}, scope, []string{"--cutover"})...)},
		Step{"Point the clients at " + switchTo + ". Before they write, you can compare both sides", clusterCommand("compare", append([]string{p.source.Addr}, scope...)...)},
	)
}

func clusterCommand(subcommand string, args ...string) string {
	return topology.ShellCommand(slices.Concat([]string{"clusternode", "cluster", subcommand}, args, []string{"--profile", profilePath}))
}

// tenantSettings are directives that a tenant has by itself.
var tenantSettings = []string{"maxmemory-policy", "notify-keyspace-events"}

func (p *plan) initCommand() []string {
	words := []string{"clusternode", "init", "--out", "prod"}
	if p.cache {
		words = append(words, "--cache")
	}
	for _, name := range slices.Sorted(maps.Keys(p.settings)) {
		if !p.tenant || !slices.Contains(tenantSettings, name) {
			words = append(words, "--set", p.settings.line(name))
		}
	}
	if last := p.lastDatabase(); !p.tenant && last > 0 {
		if last >= defaultDatabases {
			words = append(words, "--set", "cluster-databases "+strconv.Itoa(last+1))
		}
		if !p.pinned {
			words = append(words, "--set", "cluster-pinned-from 0")
		}
	}
	if !p.tenant && !p.pinned && !p.source.Cluster { // as in the sharded tenant that a smaller source would get
		words = append(words, "--set", "proxy-split-writes yes")
	}
	for i := range p.size.Hosts {
		words = append(words, "HOST"+strconv.Itoa(i+1))
	}
	return words
}

func (p *plan) tenantArguments() []string {
	words := []string{"add", tenantName}
	if !p.pinned {
		words = append(words, "--sharded")
	}
	limit := tenantPart * float64(p.size.MaxMemory) * float64(p.size.Shards)
	words = append(words, "--maxmemory", fmt.Sprintf("%.0fmb", limit/(1<<20)))
	for _, name := range tenantSettings {
		if value := p.settings[name]; value != "" {
			words = append(words, "--"+name, value)
		}
	}
	return words
}

// databaseOptions gives each database above 15 the lowest free number.
func (p *plan) databaseOptions() []string {
	if !p.renumbers() {
		return nil
	}
	var pairs []string
	free := 0
	for _, db := range p.source.Databases {
		target := db
		if db >= slots.TenantDatabases {
			for slices.Contains(p.source.Databases, free) {
				free++
			}
			target = free
			free++
		}
		pairs = append(pairs, fmt.Sprintf("%d=%d", db, target))
	}
	return []string{"--map-db", strings.Join(pairs, ",")}
}
