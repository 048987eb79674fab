package topology

import (
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/observe/health"
)

// CompressionDirective turns on the compression of values in memory.
const CompressionDirective = "value-compression"

// CompressionSaving returns by how many bytes compression has reduced used_memory, from a node's INFO memory.
func CompressionSaving(info string) int64 {
	stored := client.InfoNumber(info, "compressed_bytes") + client.InfoNumber(info, "mem_compression_dictionaries")
	return max(client.InfoNumber(info, "compressed_plain_bytes")-stored, 0)
}

// Compresses reports whether value-compression is on for a node and its replicas. Otherwise new data must fit with its
// plain size. A standalone server must allow CONFIG GET.
func (n *Node) Compresses() bool {
	findings, settings, ok := health.Parse(n.infoSection("health"))
	if !ok || slices.ContainsFunc(findings, func(f health.Finding) bool { return f.Kind == health.CompressionUneven }) {
		return false
	}
	if len(settings) == 0 { // INFO has them only in a cluster.
		return n.Setting(CompressionDirective) == "yes"
	}
	return settings[CompressionDirective] == "yes"
}
