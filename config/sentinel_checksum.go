package config

import (
	"bytes"
	"slices"

	"clusternode/internal/encoding/filesum"
)

// sentinelState are the "sentinel" lines that hold a sentinel's state. The others are settings, which operators edit.
var sentinelState = []string{"myid", "current-epoch", "config-epoch", "leader-epoch", "known-sentinel", "known-replica"}

// verifySentinelState returns an error if a bit of the saved state has flipped. Addresses may be edited.
func verifySentinelState(path string) error {
	r, err := filesum.CheckCompanion(path)
	if err == nil {
		return nil
	}
	start := bytes.LastIndexByte(r.Original[:r.Offset], '\n') + 1
	line, rest, _ := bytes.Cut(r.Original[start:], []byte("\n"))
	if r.Original[r.Offset] == '\n' && len(rest) > 0 { // a comment would hide the next line
		return err
	}
	words := sentinelWords(string(line))
	if len(words) == 0 || !slices.Contains(sentinelState, words[0]) {
		return nil
	}
	column := bytes.Count(line[:r.Offset-start], []byte(" "))
	if hasAddress := len(words) >= 4; hasAddress && (column == 3 || column == 4) {
		return nil
	}
	return err
}
