package gossip

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"clusternode/cluster"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/encoding/filesum"
)

// The vars line of nodes.conf ends with "node-checksum STATE/file:FILE". Redis and earlier releases skip the variable,
// and do not write it back. STATE omits the addresses, which operators may edit. FILE covers every byte, and so gives
// the offset of damage.

const (
	stateLabel = " node-checksum "
	fileLabel  = "/file:"

	confRemedy = "If you have edited the file, correct it, and delete node-checksum and its value from the last line. " +
		"Otherwise put the damaged byte back. Or, once another node is the master of this shard, move all files out of this directory and add the node again with its new ID"
)

// withChecksum returns a content of nodes.conf with its checksums.
func withChecksum(text []byte) []byte {
	text = bytes.TrimSuffix(text, []byte("\n"))
	out := slices.Concat(text, []byte(stateLabel+filesum.Blank+fileLabel+filesum.Blank+"\n"))
	copy(out[len(text)+len(stateLabel):], filesum.Of(confState(out)))
	return filesum.Fill(out, fileLabel)
}

// confState returns the part of nodes.conf that the STATE checksum covers.
func confState(text []byte) []byte {
	state := make([]byte, 0, len(text))
	var words [][]byte
	for line := range bytes.Lines(text) {
		words = slices.AppendSeq(words[:0], bytes.SplitSeq(bytes.TrimRight(line, " \t\r\n"), []byte(" ")))
		for i, word := range words {
			switch {
			case i == 0:
			case i == 1 && len(words[0]) == cluster.IDLen:
				_, word, _ = bytes.Cut(word, []byte(",shard-id=")) // it follows the addresses and names
			case string(words[i-1]) == "node-aliases":
				word = aliasIDs(word)
			case string(words[i-1]) == "node-checksum" && len(word) == 2*len(filesum.Blank)+len(fileLabel):
				word = word[:len(filesum.Blank)]
			}
			if len(word) > 0 {
				state = append(append(state, word...), ' ')
			}
		}
	}
	return state
}

// aliasIDs removes the hosts from a list of the form id:host,...
func aliasIDs(list []byte) (ids []byte) {
	for item := range bytes.SplitSeq(list, []byte(",")) {
		ids = append(ids, item[:min(len(item), cluster.IDLen+1)]...)
	}
	return ids
}

// verifyConf returns an error for a damaged nodes.conf. A file with edited addresses is intact.
func verifyConf(text []byte) (filesum.State, error) {
	file := filesum.Verify(text, fileLabel)
	if file.State == filesum.Intact || file.InChecksum {
		return file.State, file.Err()
	}
	state := filesum.Verify(confState(text), stateLabel).State
	switch state {
	case filesum.Intact:
		return state, nil
	case filesum.Damaged:
		return state, cmp.Or(file.Err(), fmt.Errorf("checksum mismatch between offset 0 and offset %d", len(text)))
	}
	return state, file.Err()
}

// parseConf verifies and parses a content of nodes.conf.
func (s *store) parseConf(text []byte) (*cluster.Saved, error) {
	state, mismatch := verifyConf(text)
	mismatch = damage.Votes.Mark(mismatch)
	saved, err := cluster.ParseConf(text)
	switch {
	case mismatch != nil && err != nil:
		return nil, fmt.Errorf("%w (%w). %s", mismatch, err, confRemedy)
	case mismatch != nil:
		return nil, fmt.Errorf("%w. %s", mismatch, confRemedy)
	case err != nil: // STATE does not cover the addresses
		return nil, damage.Votes.MarkIf(filesum.Verify(text, fileLabel).State == filesum.Damaged, err)
	case state == filesum.Edited:
		s.warn("%s was edited, and does not match its checksum. Loading it anyway", s.path)
	case state == filesum.Absent && saved.Boot != 0:
		s.warn("%s has no checksum, because it was edited or written by an earlier release. Loading it anyway", s.path)
	}
	s.yieldContestedSlots(saved)
	return saved, nil
}

// yieldContestedSlots drops this node's claim to slots that the file also gives to another node. No node writes such a
// file. With the higher epoch, a wrong claim would make the real owner give up its keys.
func (s *store) yieldContestedSlots(saved *cluster.Saved) {
	self := slices.IndexFunc(saved.Nodes, func(n cluster.SavedNode) bool { return n.ID == saved.Self })
	own := &saved.Nodes[self].Record.Claims
	contested := *own
	for i := range saved.Nodes {
		if i != self {
			own.Subtract(&saved.Nodes[i].Record.Claims)
		}
	}
	contested.Subtract(own)
	if !contested.Empty() {
		s.warn("%s gives the slots %.200s to this node and to another one. This node does not claim them: run 'clusternode cluster check'",
			s.path, contested.String())
	}
}

// repairRecord returns the content of a note or journal record that has one flipped bit, or nil. The content begins at
// offset start. encode builds a record, whose own checksum confirms the repair.
func (s *store) repairRecord(path string, record []byte, start int, encode func(text []byte) []byte) []byte {
	text := filesum.Verify(record[min(start, len(record)):], fileLabel).Original
	if _, ok := filesum.OnlyDifference(record, encode(text)); !ok || text == nil {
		return nil
	}
	s.warn("Corrected a damaged byte in the last record of %s. Check the disk", path)
	return text
}

// warn queues a warning about the files that the store is loading.
func (s *store) warn(format string, args ...any) {
	s.warnings = append(s.warnings, fmt.Sprintf(format, args...))
}
