package memusage

import "clusternode/internal/admin/savings"

// Result describes one copy of each shard's data. Sizes are in bytes. Key names and prefixes are escaped for display.
type Result struct {
	// UsedMemory is the sum of used_memory of the analyzed nodes, or of the selected tenant on them. Parts add up to it.
	UsedMemory int64  `json:"used_memory"`
	Parts      []Part `json:"parts"`
	Total      Usage  `json:"total"` // Tenants, Databases, Types and Prefixes each add up to it, apart from rounding

	Tenants   []Group `json:"tenants"` // all lists have the largest first
	Databases []Group `json:"databases"`
	Types     []Group `json:"types"`
	Prefixes  []Group `json:"prefixes"`
	// OtherPrefixes is the remainder that Prefixes leave out.
	OtherPrefixes Usage `json:"other_prefixes"`
	Largest       []Key `json:"largest_keys"`

	Compression *savings.Report `json:"compression"`

	SampledKeys int64 `json:"sampled_keys"` // the number of key names from which the prefixes were estimated
	// Exact means that every key of the analyzed nodes was measured. Otherwise all numbers of keys are estimates, and
	// Largest has only the largest keys of the sample.
	Exact bool `json:"exact"`
	// Complete means that no shard is missing.
	Complete bool     `json:"complete"`
	Nodes    []Node   `json:"nodes"`
	Notes    []string `json:"notes"` // sentences about what is missing or uncertain
}

// Usage is the size of a set of keys, as MEMORY USAGE counts it.
type Usage struct {
	Keys            int64 `json:"keys"`
	Bytes           int64 `json:"bytes"`
	KeysWithoutTTL  int64 `json:"keys_without_ttl"`
	BytesWithoutTTL int64 `json:"bytes_without_ttl"`
}

// Group is a row of a breakdown.
type Group struct {
	// Name is a tenant, a database number, a type, or a prefix such as "user:*:cart". The prefix "*" has the keys that share none.
	Name   string `json:"name"`
	Tenant string `json:"tenant,omitempty"` // of a database or a prefix; "default" for no tenant
	DB     *int   `json:"db,omitempty"`     // of a database or a prefix, as its clients number it
	Usage
}

// Key is one of the largest keys.
type Key struct {
	Name   string `json:"name"` // ends with "..." if it is shortened
	Tenant string `json:"tenant"`
	DB     int    `json:"db"`
	Type   string `json:"type"`
	Bytes  int64  `json:"bytes"`
	HasTTL bool   `json:"has_ttl"`
	Node   string `json:"node"`
}

// Part is a share of used_memory.
type Part struct {
	Name  PartName `json:"name"`
	Bytes int64    `json:"bytes"`
}

// PartName says what a Part is used for.
type PartName string

// The parts of used_memory, in the order in which they are listed. A list leaves out the empty ones, except for PartKeys.
const (
	PartKeys         PartName = "keys"
	PartUnattributed PartName = "unattributed data" // keys that the sample missed, that are being imported, or that wait to be freed
	PartIndexes      PartName = "search indexes"
	PartClients      PartName = "client buffers"
	PartBacklog      PartName = "replication backlog"
	PartReplicas     PartName = "replica buffers"
	PartAOF          PartName = "AOF buffer"
	PartLinks        PartName = "cluster links"
	PartScripts      PartName = "scripts"
	PartOverhead     PartName = "overhead"
	PartTenantRest   PartName = "indexes and overhead" // of one tenant
)

// Node is the memory of one node. Only Parts depends on the selected tenant.
type Node struct {
	Addr       string `json:"address"`
	Role       string `json:"role"` // primary, replica or witness
	UsedMemory int64  `json:"used_memory"`
	MaxMemory  int64  `json:"maxmemory"`
	RSS        int64  `json:"used_memory_rss"`
	Analyzed   bool   `json:"analyzed"`        // its keys are in the Result
	Parts      []Part `json:"parts,omitempty"` // if it is analyzed
	Error      string `json:"error,omitempty"`
}
