package core

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"clusternode/resp"
	"clusternode/slots"
)

// A tool that copies databases to this node must know if another client writes to them, because the copy would differ
// or overwrite that write. CLIENT IMPORT-WATCH records the first such write.

// maxImportWatches bounds the watches that killed tools leave behind. The least recently used one is dropped.
const maxImportWatches = 64

// ImportWatches are the watches of a node. The zero value has none.
type ImportWatches struct {
	waiting atomic.Pointer[[]*importWatch] // those that have seen no write; nil if there are none

	mu  sync.Mutex
	all []*importWatch // the most recently used one is last
}

type importWatch struct {
	id        string
	databases []int  // empty for all that belong to no tenant
	write     string // guarded by ImportWatches.mu
}

// Watch starts a watch unless it exists, and describes the first write that it has seen, or returns "".
func (ws *ImportWatches) Watch(id string, databases []int) (write string) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	w := &importWatch{id: id, databases: databases}
	if at := slices.IndexFunc(ws.all, func(old *importWatch) bool { return old.id == id }); at >= 0 {
		w = ws.all[at]
		ws.all = slices.Delete(ws.all, at, at+1)
	} else if len(ws.all) == maxImportWatches {
		ws.all = slices.Delete(ws.all, 0, 1)
	}
	ws.all = append(ws.all, w)
	ws.publish()
	return w.write
}

// End removes a watch, if it exists.
func (ws *ImportWatches) End(id string) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.all = slices.DeleteFunc(ws.all, func(w *importWatch) bool { return w.id == id })
	ws.publish()
}

func (ws *ImportWatches) publish() {
	waiting := slices.DeleteFunc(slices.Clone(ws.all), func(w *importWatch) bool { return w.write != "" })
	if len(waiting) == 0 {
		ws.waiting.Store(nil)
	} else {
		ws.waiting.Store(&waiting)
	}
}

// Any reports whether Note has to be called.
func (ws *ImportWatches) Any() bool { return ws.waiting.Load() != nil }

// Note is told of a command that has changed data.
func (ws *ImportWatches) Note(c *Client, spec *Spec, args [][]byte, hasKeys bool) {
	if spec.Is(Write) {
		ws.note(c, strings.ToUpper(spec.Name), func(w *importWatch) bool {
			return w.concerns(c.DB, spec.Name, args, hasKeys)
		})
	}
}

// NoteDeletion is told of a deleted key that the command does not name, such as a key of a slot or of an index.
func (ws *ImportWatches) NoteDeletion(c *Client, db int) {
	ws.note(c, "a deletion of keys", func(w *importWatch) bool { return w.has(db) })
}

func (ws *ImportWatches) note(c *Client, what string, concerns func(*importWatch) bool) {
	waiting := ws.waiting.Load()
	if waiting == nil || c.Has(ClientImportWatch|ClientPrimary|ClientImports) {
		return
	}
	for _, w := range *waiting {
		if concerns(w) {
			ws.record(w, fmt.Sprintf("%s by client %d", what, c.ID))
		}
	}
}

func (ws *ImportWatches) record(w *importWatch, write string) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if w.write == "" {
		w.write = write
		ws.publish()
	}
}

func (w *importWatch) has(db int) bool {
	return slices.Contains(w.databases, db) || len(w.databases) == 0 && slots.TenantOf(db) == 0
}

// concerns reports whether a write in database db has changed a watched database.
func (w *importWatch) concerns(db int, command string, args [][]byte, hasKeys bool) bool {
	tenant := slots.TenantOf(db)
	names := func(arg []byte) bool {
		n, ok := resp.ParseInt(arg)
		return ok && (w.has(tenant.DB(int(n))) || w.has(int(n)) && slots.TenantOf(int(n)) != 0)
	}
	switch command {
	case "migrate", "restore-asking": // A slot migration keeps the keys in the cluster.
		return false
	case "flushall":
		ofTenant := func(watched int) bool { return slots.TenantOf(watched) == tenant }
		return w.has(db) || slices.ContainsFunc(w.databases, ofTenant)
	case "flushdb":
		return w.has(db)
	case "swapdb":
		return names(args[1]) || names(args[2])
	case "move":
		return w.has(db) || names(args[2])
	case "copy":
		for i := len(args) - 2; i >= 3; i-- {
			if EqualFold(args[i], "db") {
				return names(args[i+1])
			}
		}
	}
	return hasKeys && w.has(db)
}
