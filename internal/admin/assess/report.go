package assess

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/savings"
)

// Report is the result of Assess, and the output of `cluster assess --json`.
type Report struct {
	// OK means that no finding is a Problem.
	OK        bool      `json:"ok"`
	Source    Source    `json:"source"`
	Findings  []Finding `json:"findings"`
	Placement Placement `json:"placement"`
	Memory    Memory    `json:"memory"`
	Size      Size      `json:"suggested_size"`
	// Method says how sync will copy the source.
	Method  string `json:"sync_method"`
	Steps   []Step `json:"steps"`
	Unknown []Gap  `json:"unknown"`
}

// Source describes the assessed server or cluster.
type Source struct {
	Addr      string `json:"address"`
	Server    string `json:"server"`
	Version   string `json:"version"`
	Cluster   bool   `json:"cluster"`
	Shards    int    `json:"shards"`
	Keys      int64  `json:"keys"`
	Databases []int  `json:"databases"` // those with keys
	// UsedMemory is the sum over the primaries, or 0 if they do not report it.
	UsedMemory int64 `json:"used_memory"`
}

// Severity says how a finding affects the move.
type Severity string

const (
	Problem Severity = "problem" // the move or the application will fail
	Warning Severity = "warning" // the operator has to check or do something
	Note    Severity = "note"    // a difference that few applications notice
)

// Kind is what a finding is about.
type Kind string

const (
	KindCommand Kind = "command"
	KindType    Kind = "type"
	KindModule  Kind = "module"
	KindIndex   Kind = "index"
	KindSetting Kind = "setting"
	KindSource  Kind = "source"
	KindSize    Kind = "size"
)

// Finding is something in use that clusternode lacks or treats differently.
type Finding struct {
	Severity Severity `json:"severity"`
	Kind     Kind     `json:"kind"`
	Name     string   `json:"name"`
	Message  string   `json:"message"`
}

// Gap is something that could not be found out.
type Gap struct {
	What   string `json:"what"`
	Reason string `json:"reason"`
	Advice string `json:"advice"`
}

// Need says whether the application needs a pinned tenant.
type Need string

const (
	Needed         Need = "yes"
	ProbablyNeeded Need = "probably"
	NotNeeded      Need = "no"
	NeedUnknown    Need = "unknown"
)

// Placement says whether the keys can be spread over shards.
type Placement struct {
	Pinned Need   `json:"needs_pinned_tenant"`
	Reason string `json:"reason"`
	// Monitored is the number of commands that MONITOR has shown.
	Monitored int64 `json:"monitored_commands"`
	// MonitoredMillis is how long it has watched.
	MonitoredMillis int64 `json:"monitored_ms"`
	// CrossSlot counts, by command, the calls among them that a sharded database would refuse.
	CrossSlot map[string]int64 `json:"cross_slot"`
}

// Memory is the estimate of what one copy of the data takes in clusternode.
type Memory struct {
	Bytes int64 `json:"bytes"` // includes IndexBytes
	// Reliable means that the error is expected to be below 15%. Otherwise a Gap says why not.
	Reliable   bool  `json:"reliable"`
	IndexBytes int64 `json:"index_bytes"`
	// Correction is the part of Bytes that comes from the source's used_memory, after an incomplete scan. It may be negative.
	Correction   int64        `json:"correction_bytes"`
	ScannedKeys  int64        `json:"scanned_keys"`
	MeasuredKeys int          `json:"measured_keys"`
	Types        []TypeMemory `json:"types"`
	// LargestKey and LargestSlot are in bytes. A slot cannot be divided among shards.
	LargestKey  int64 `json:"largest_key_bytes"`
	LargestSlot int64 `json:"largest_slot_bytes"`
	// Compression is nil for a source without keys. All other sizes are without it.
	Compression *savings.Report `json:"compression,omitempty"`
}

// TypeMemory is the part of the estimate that belongs to one type.
type TypeMemory struct {
	Type  string `json:"type"`
	Keys  int64  `json:"keys"`
	Bytes int64  `json:"bytes"`
}

// Size is the suggested size of the new cluster.
type Size struct {
	Shards     int   `json:"shards"`
	Hosts      int   `json:"hosts"`
	HostMemory int64 `json:"host_memory_bytes"`
	MaxMemory  int64 `json:"maxmemory_bytes"`     // of each node
	ShardData  int64 `json:"largest_shard_bytes"` // of the data
}

// Step is one step of the move.
type Step struct {
	Description string `json:"description"`
	Command     string `json:"command,omitempty"` // quoted for a shell
}

// maxFindings bounds a report, because a source may list any number of commands, types or indexes.
const maxFindings = 500

// notes collects the findings and gaps of a run, each once.
type notes struct {
	findings []Finding
	gaps     []Gap
}

func (n *notes) find(severity Severity, kind Kind, name, format string, args ...any) {
	known := slices.ContainsFunc(n.findings, func(f Finding) bool { return f.Kind == kind && f.Name == name })
	if !known && len(n.findings) < maxFindings {
		n.findings = append(n.findings, Finding{severity, kind, name, fmt.Sprintf(format, args...)})
	}
}

func (n *notes) miss(what, reason, advice string) {
	if !slices.ContainsFunc(n.gaps, func(g Gap) bool { return g.What == what }) {
		n.gaps = append(n.gaps, Gap{what, reason, advice})
	}
}

// sorted returns the findings, the most severe first.
func (n *notes) sorted() []Finding {
	order := []Severity{Problem, Warning, Note}
	findings := append([]Finding{}, n.findings...)
	slices.SortStableFunc(findings, func(a, b Finding) int {
		return cmp.Compare(slices.Index(order, a.Severity), slices.Index(order, b.Severity))
	})
	return findings
}

// listOf joins names for a message, and shortens a long list.
func listOf(names []string) string {
	const most = 12
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}

// shortName bounds the name of a command, type, module or directive that comes from the source.
func shortName(name string) string { return name[:min(len(name), 80)] }
