package cluster

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// With save rules, a node that shuts down saves all its data, while one that crashes returns with an older RDB file. So a
// node tells its shard about its final save, and a primary that then restarts with less waits for that node.

// finalSave is the last such announcement, while this node's own RDB file may be older.
type finalSave struct {
	by     string // "": there is none
	offset int64
}

// ShuttingDown is called, after SetData, when the node takes no more writes. saves means that it will write an RDB file.
func (m *Machine) ShuttingDown(now time.Duration, saves bool) {
	m.at(now)
	if !m.copies().running() {
		return
	}
	m.copies().setFinalSave(finalSave{}) // the next start has the files that the operator has chosen
	for _, n := range m.order {
		if saves && n != m.self && n.link && n.rec.Shard == m.self.rec.Shard {
			m.tellManualFailover(n, manualFailoverMessage{step: stepFinalSave, end: m.data.End()})
		}
	}
}

func (c shardCopies) noteFinalSave(from *node, offset int64) {
	offset = min(offset, c.data.Offset)
	if c.data.Dirty && c.running() && from.rec.Shard == c.self.rec.Shard && offset >= c.files.finalSave.offset {
		c.setFinalSave(finalSave{from.id, offset})
	}
}

// trackFinalSave forgets the announcement when this node has saved too, or its data has been replaced.
func (c shardCopies) trackFinalSave() {
	offset := c.files.finalSave.offset
	if c.running() && (!c.data.Dirty || c.data.Offset < offset) {
		c.setFinalSave(finalSave{})
	}
}

func (c shardCopies) setFinalSave(f finalSave) {
	if c.files.finalSave != f {
		c.files.finalSave = f
		c.save(f.by != "")
	}
}

// parseFinalSave reads the value of node-final-save.
func parseFinalSave(text string) (finalSave, error) {
	id, number, _ := strings.Cut(text, ":")
	offset, err := strconv.ParseUint(number, 10, 63)
	if err != nil || !ValidID(id) {
		return finalSave{}, fmt.Errorf("bad value %.100q", text)
	}
	return finalSave{id, int64(offset)}, nil
}
