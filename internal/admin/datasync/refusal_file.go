package datasync

import (
	"fmt"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// Sync does not save a refusal, but CONFIG REWRITE does, and Sentinel runs that in a failover. A restart would then
// bring back a refusal that was lifted. Another rewrite prevents that, but undoes the edits that wait for a restart, so
// it needs evidence that the file has the refusal.

// refusals sets and lifts the refusal of writes on single nodes.
type refusals struct {
	log  *topology.SettingLog
	warn func(string)
}

// fileState says whether a node's configuration file has the refusal.
type fileState int

const (
	fileUnknown fileState = iota
	fileClean
	fileRefuses
)

// remember precedes a refusal.
func (r refusals) remember(c *client.Conn) {
	if info, _ := c.Text("INFO", "server"); client.InfoField(info, "config_file") != "" {
		r.log.RecordCutover(c.Addr, topology.CutoverRecord{RunID: client.InfoField(info, "run_id"), Rewrites: rewrites(c)})
	}
}

// inFile judges the file of a node that refuses writes with value.
func (r refusals) inFile(c *client.Conn, value string) fileState {
	if info, err := c.Text("INFO", "server"); err == nil && client.InfoField(info, "config_file") == "" {
		return fileClean
	}
	info, _ := c.Text("INFO", "unsaved") // Only clusternode has it.
	if names, tells := topology.UnsavedSettings(info); tells {
		if slices.Contains(names, refusalDirective) {
			return fileClean
		}
		return fileRefuses
	}
	info, _ = c.Text("INFO", "commandstats")
	calls := parseCalls(info)
	countsAll := calls["config|get"] > 0 && calls["config|resetstat"] == 0 // Redis 6.2 does not count subcommands.
	record, recorded := r.log.Cutover(c.Addr)
	atCutover := setting{name: refusalDirective, temporary: value, runID: record.RunID, rewrites: record.Rewrites}
	switch {
	case countsAll && calls["config|set"] == 0: // The node has started with the refusal.
		return fileRefuses
	case recorded && atCutover.mayBeSaved(c):
		return fileRefuses
	case recorded && countsAll:
		return fileClean
	}
	return fileUnknown
}

// cleanFile follows the end of a refusal with value.
func (r refusals) cleanFile(c *client.Conn, state fileState, value string) {
	defer r.log.ForgetCutover(c.Addr)
	advice := fmt.Sprintf("Check the configuration file of %s. "+
		"If it has %s %s, subtract %d, or a restart will refuse writes again.",
		c.Addr, refusalDirective, value, refusalBase)
	switch state {
	case fileUnknown:
		r.warn(advice)
	case fileRefuses:
		if _, err := c.Do("CONFIG", "REWRITE"); err != nil {
			r.warn(fmt.Sprintf("%s CONFIG REWRITE has failed: %v", advice, err))
		}
	}
}
