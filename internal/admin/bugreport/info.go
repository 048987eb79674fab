package bugreport

import (
	"maps"
	"slices"
	"strings"

	"clusternode/internal/observe/health"
)

// The allowed parts of INFO fields such as "db0:keys=1,expires=0", by the form of the field's name.
var infoRecords = []struct {
	name  pattern
	parts forms
}{
	{lazily(`^db[0-9]{1,10}$`), numbers("keys expires avg_ttl subexpiry")},
	{lazily(`^slave[0-9]{1,5}$`), numbers("port offset lag").and(word, "state")},
	// These have the original name of a command, even after rename-command.
	{lazily(`^cmdstat_[\w.|-]{1,64}$`), numbers("calls usec usec_per_call rejected_calls failed_calls")},
	{lazily(`^latency_percentiles_usec_[\w.|-]{1,64}$`), numbers("p50 p99 p99.9")},
}

var tenantParts = numbers(`number slot passwords maxmemory maxclients rate_limit used_memory keys expires clients rejected_connections commands
	throttled_commands keyspace_hits keyspace_misses expired_keys evicted_keys working_memory refused_commands evicted_clients`).
	and(word, "maxmemory_policy")

// busCounter matches the counters of each type of cluster bus message. The types are the server's own words.
var busCounter = lazily(`^cluster_stats_messages_([a-z-]{1,32}_)?(sent|received)$`)

// operatingSystem matches the start of the field os. The rest is the name of the kernel's build, which can be any text.
var operatingSystem = lazily(`^\w{1,16} [0-9]{1,4}(\.[0-9]{1,4}){0,2}`)

// findingFields maps the fields of INFO health to their kinds.
var findingFields = func() map[string]string {
	fields := map[string]string{}
	for _, state := range health.Catalog {
		name := strings.ReplaceAll(string(state.Kind), "-", "_")
		fields["problem_"+name] = string(state.Kind)
		fields["warning_"+name] = string(state.Kind)
	}
	return fields
}()

// addInfo keeps the allowed fields of replies to INFO and CLUSTER INFO.
func (n *Node) addInfo(text string) {
	all := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, ok := strings.Cut(strings.TrimRight(line, "\r\n"), ":")
		if ok && !strings.HasPrefix(name, "#") {
			all[name] = value
		}
	}
	n.Info = Fields{}
	n.zoneName = all["availability_zone"]
	n.regionName, n.activeRegionName = all["cluster_region"], all["cluster_region_active"]
	for _, name := range slices.Sorted(maps.Keys(all)) {
		value := all[name]
		allowed, ok := filterInfoField(name, value)
		switch {
		case ok:
			n.Info[name] = allowed
		case findingFields[name] != "":
			n.Findings = append(n.Findings, findingFields[name])
		case strings.HasPrefix(name, "tenant_") && strings.Contains(value, "number="):
			n.Tenants = append(n.Tenants, tenantParts.filter(splitRecord(value)))
		default:
			n.InfoLeftOut++
		}
	}
}

func filterInfoField(name, value string) (allowed string, ok bool) {
	code, isError := strings.CutPrefix(name, "errorstat_")
	switch {
	case infoNumbers[name], busCounter.MatchString(name):
		return inForm(number, value), true
	case infoWords[name]:
		return inForm(words, value), true
	case name == "os":
		return operatingSystem.FindString(value), true
	case isError && errorCodes[code]:
		return joinRecord(numbers("count").filter(splitRecord(value))), true
	}
	for _, record := range infoRecords {
		if record.name.MatchString(name) {
			return joinRecord(record.parts.filter(splitRecord(value))), true
		}
	}
	return "", false
}

func splitRecord(text string) map[string]string {
	record := map[string]string{}
	for part := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(part, "=")
		record[name] = value
	}
	return record
}

func joinRecord(record Fields) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(record)) {
		parts = append(parts, name+"="+record[name])
	}
	return strings.Join(parts, ",")
}
