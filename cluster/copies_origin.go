package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/datasafety/recency"
)

// A node that has missed a failover or a restart has never seen the replication IDs that followed. So every node saves
// under which generation of its primary each of its IDs began, and the nodes compare those.

// historyOrigin says where a replication ID began.
type historyOrigin struct {
	generation recency.Generation
	resumed    uint32 // the ID from which this replica continued with a partial resynchronization, or 0
	caughtUp   int64  // the offset of its primary then
}

// historyOrigins has an entry for each of the node's histories, except those of files and of older releases.
type historyOrigins map[uint32]historyOrigin

func (h historyOrigins) describe(history uint32, offset int64) originMessage {
	origin := h[history]
	o := originMessage{history: history, generation: origin.generation}
	if offset < origin.caughtUp {
		o.resumed = origin.resumed
	}
	return o
}

// noneAfter reports whether g is known, and no ID began in a later generation.
func (h historyOrigins) noneAfter(g recency.Generation) bool {
	for _, origin := range h {
		if origin.generation.Compare(g) > 0 {
			return false
		}
	}
	return g.Known()
}

// forgetPromotions is called when the node leaves its cluster, because another one counts its own.
func (h historyOrigins) forgetPromotions() {
	maps.DeleteFunc(h, func(_ uint32, origin historyOrigin) bool { return origin.generation.Promotion != 0 })
}

// loadedFile describes the data file that this incarnation has loaded, until its ID is among the node's histories.
type loadedFile struct {
	history uint32 // anonymousHistory if the file has keys but no replication ID
	hasKeys bool
}

// anonymousHistory stands for a file without a replication ID, such as that of a standalone server.
const anonymousHistory = 1

// noteOrigin is called when p, this node or its primary, serves under d.Next.
func (c shardCopies) noteOrigin(p *node, d *Data) {
	if p == nil || c.stage(d.Next) == 0 {
		return
	}
	promotion := uint64(p.rec.region.Claims)
	// A primary that was already in a promoted region keeps its replication ID.
	if old, known := c.files.origins[d.Next]; known && (old.generation.Promotion >= promotion || !p.owner()) {
		return
	}
	origin := historyOrigin{generation: recency.Generation{Epoch: p.acceptedEpoch(), Boot: p.rec.Version.Boot.Counter, Promotion: promotion}}
	if p == c.self {
		origin.generation.Boot = c.own.boot.Counter
	} else if c.stage(d.Previous) != 0 {
		origin.resumed, origin.caughtUp = d.Previous, p.pulse.offset.Load()
	}
	if c.files.origins == nil {
		c.files.origins = historyOrigins{}
	}
	maps.DeleteFunc(c.files.origins, func(id uint32, _ historyOrigin) bool { return c.stage(id) == 0 })
	c.files.origins[d.Next] = origin
	c.save(false) // a new ID is being synced anyway
}

// noteLoaded adds the ID of the loaded file to the histories, when the node begins to serve or to replicate. The next
// start may load that file again, and must know that it is older than what has followed.
func (c shardCopies) noteLoaded() {
	id := c.files.loaded.history
	c.files.loaded = loadedFile{}
	switch unknown := c.stage(id) == 0; {
	case id == 0 || id != anonymousHistory && (!unknown || c.files.isFormer(id)):
	case c.self.primary():
		c.noteHistory(id)
	case unknown && len(c.dataset.histories) < maxPast: // the primary's data has replaced it
		c.dataset.histories = slices.Insert(c.dataset.histories, 0, id)
		c.save(true)
	}
}

func (h historyOrigins) appendConf(b []byte) []byte {
	sep := " " + varOrigins + " "
	for _, id := range sortedKeys(h) {
		o := h[id]
		b = fmt.Appendf(b, "%s%d:%d:%d:%d:%d", sep, id, o.generation.Epoch, o.generation.Boot, o.resumed, o.caughtUp)
		if o.generation.Promotion != 0 { // only in format 5
			b = fmt.Appendf(b, ":%d", o.generation.Promotion)
		}
		sep = ","
	}
	return b
}

// parseOrigins reads the value of node-origins.
func parseOrigins(text string) (historyOrigins, error) {
	origins := historyOrigins{}
	bits := [...]int{32, 64, 64, 32, 63, 62}
	for item := range strings.SplitSeq(text, ",") {
		fields := strings.Split(item, ":")
		if len(fields) < len(bits)-1 || len(fields) > len(bits) || len(origins) >= maxPast {
			return nil, fmt.Errorf("bad entry %.100q", item)
		}
		var n [len(bits)]uint64
		for i, field := range fields {
			var err error
			if n[i], err = strconv.ParseUint(field, 10, bits[i]); err != nil {
				return nil, fmt.Errorf("bad entry %.100q", item)
			}
		}
		origins[uint32(n[0])] = historyOrigin{recency.Generation{Epoch: n[1], Boot: n[2], Promotion: n[5]}, uint32(n[3]), int64(n[4])}
	}
	return origins, nil
}
