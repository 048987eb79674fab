package topology

import (
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
)

// CutoverRecord describes a node just before sync made it refuse writes. With it, a later run can tell whether the
// refusal may have reached the node's configuration file.
type CutoverRecord struct {
	RunID    string `json:"run_id"`
	Rewrites int64  `json:"rewrites"` // successful calls of CONFIG REWRITE
}

// cutoverPath uses the address, because the record must outlast a restart of the node.
func (l *SettingLog) cutoverPath(addr string) string {
	return filepath.Join(l.dir, "cutover-"+url.QueryEscape(addr))
}

// RecordCutover reports no error. The run that misses the record tells the user what to check.
func (l *SettingLog) RecordCutover(addr string, record CutoverRecord) {
	text, err := json.Marshal(record)
	if err == nil && os.MkdirAll(l.dir, 0o700) == nil && l.private() == nil {
		_ = os.WriteFile(l.cutoverPath(addr), text, 0o600)
	}
}

// Cutover returns the record of a node, if this user has one on this host.
func (l *SettingLog) Cutover(addr string) (record CutoverRecord, ok bool) {
	if l.private() != nil {
		return record, false
	}
	text, err := os.ReadFile(l.cutoverPath(addr))
	ok = err == nil && json.Unmarshal(text, &record) == nil && record.RunID != ""
	return record, ok
}

// ForgetCutover removes the record of a node that accepts writes again.
func (l *SettingLog) ForgetCutover(addr string) {
	if l.private() == nil {
		os.Remove(l.cutoverPath(addr)) // If it stays, the next cutover replaces it.
	}
}
