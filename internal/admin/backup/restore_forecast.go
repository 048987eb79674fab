package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// A dry run takes the steps of a real restore. Where a step would write, it looks up what the target has instead.

// Forecast is what only a dry run finds out. The rest of its RestoreResult has the numbers that a real run would have.
type Forecast struct {
	Created   int         `json:"keys_created"`
	Replaced  int         `json:"keys_replaced"`
	Conflicts []string    `json:"conflicts"` // why a real run would refuse to start
	Memory    []MemoryUse `json:"memory"`
	Fits      bool        `json:"fits"`
}

// MemoryUse describes a primary, or a tenant's share of one, in bytes.
type MemoryUse struct {
	Node   string `json:"node"`
	Tenant string `json:"tenant,omitempty"`
	Used   int64  `json:"used"`
	After  int64  `json:"estimated"`
	Limit  int64  `json:"limit"` // 0 for none
	Fits   bool   `json:"fits"`
	// Saving is what value-compression is expected to save in the restored keys. After includes it.
	Saving int64 `json:"compression_saving,omitempty"`
}

// foreignKeyOverhead is about how many bytes more Redis and Valkey need for a key.
const foreignKeyOverhead = 48

// conflictError means that the target has something which only Replace overwrites.
type conflictError struct{ error }

// tolerate lets a dry run continue after a conflict.
func (s *restoreRun) tolerate(err error) error {
	if !s.DryRun || !errors.As(err, new(conflictError)) {
		return err
	}
	if !slices.Contains(s.conflicts, err.Error()) {
		s.conflicts = append(s.conflicts, err.Error())
	}
	return nil
}

// memoryOwner is a primary, or a tenant on it.
type memoryOwner struct {
	nodeID string
	tenant slots.Tenant // 0 for the whole node
}

// forecast collects the effects of the writes that a dry run leaves out.
type forecast struct {
	mu          sync.Mutex
	replaced    int
	growth      map[memoryOwner]int64 // by the restored keys, without compression
	overwritten map[memoryOwner]int64 // the memory of the replaced keys
	freed       map[memoryOwner]int64 // by DeleteExtra

	compression compressionForecast
}

func newForecast(compression compressionForecast) *forecast {
	return &forecast{
		growth: map[memoryOwner]int64{}, overwritten: map[memoryOwner]int64{}, freed: map[memoryOwner]int64{},
		compression: compression,
	}
}

func charge(account map[memoryOwner]int64, n *topology.Node, db int, bytes int64) {
	account[memoryOwner{n.ID, 0}] += bytes
	if t := slots.TenantOf(db); t != 0 {
		account[memoryOwner{n.ID, t}] += bytes
	}
}

// memoryOf returns the bytes that keys of the selected database occupy.
func memoryOf(n *topology.Node, keys []string) (bytes int64, err error) {
	commands := make([][]string, len(keys))
	for i, key := range keys {
		commands[i] = []string{"MEMORY", "USAGE", key}
	}
	replies, err := n.Conn.All(commands...)
	for _, reply := range replies {
		bytes += client.IntegerOf(reply)
	}
	return bytes, err
}

// predictBatch is the exchange of a dry run.
func (r *restorer) predictBatch(to *sender, b *batch, _ map[string]bool, moved *batch) (err error) {
	var exists map[string]bool
	if !r.found.isPlanned(b.db) {
		if exists, err = lookUp(to.to, b, moved); exists == nil {
			return err
		}
	}
	var replaced []string
	var added int64
	now := to.now()
	r.mu.Lock()
	for i, k := range b.keys {
		account, name := &r.slots[k.slot], b.key(i)
		switch {
		case exists[name] && !r.s.Replace:
			account.keys[existing]++
		case k.expired(now):
			account.keys[lapsed]++
		default:
			account.keys[written]++
			added += k.memory
			if exists[name] {
				replaced = append(replaced, name)
			}
		}
	}
	r.mu.Unlock()
	r.progress.add(len(b.keys), "on "+to.to.Addr)
	freed, err := memoryOf(to.to, replaced)
	f := r.s.forecast
	f.mu.Lock()
	defer f.mu.Unlock()
	f.replaced += len(replaced)
	charge(f.growth, to.to, b.db, added)
	charge(f.overwritten, to.to, b.db, freed)
	return err
}

// predictValue estimates the memory of a key, and reports whether its primary would accept the value.
func (r *dealer) predictValue(
	to *sender, db int, key, payload []byte, hasTTL bool,
) (memory int64, accepted bool, err error) {
	memory, undecodable := r.plainMemory(to, db, key, payload, hasTTL)
	if undecodable != nil {
		memory = int64(len(key) + len(payload))
	}
	if to.state.Foreign {
		memory += foreignKeyOverhead
	}
	module := dumpconv.ModuleType(payload)
	if module == "" || to.state.Overfull() {
		return memory, undecodable == nil, nil
	}
	accepted, err = to.acceptsModule(module, payload)
	return memory, accepted, err
}

// acceptsModule sends the first value of each module type with an expiration time in the past. A server decodes such a
// value, but creates no key.
func (s *sender) acceptsModule(module string, payload []byte) (bool, error) {
	s.using.Lock()
	defer s.using.Unlock()
	accepted, known := s.modules[module]
	if known {
		return accepted, nil
	}
	if s.to.Setting("import-mode") == "yes" { // The server would keep the expired key.
		s.modules[module] = true
		return true, nil
	}
	_, err := s.to.Conn.Do("RESTORE", client.KeyIn(&s.to.Slots), "1", string(payload), "ABSTTL")
	refused := strings.HasPrefix(client.ErrorReply(err), "ERR Bad data format")
	if err != nil && !refused && !isOutOfMemory(err) {
		return false, err
	}
	s.modules[module] = !refused
	return !refused, nil
}

func (f *forecast) report(w *writer) (*Forecast, error) {
	out := &Forecast{Created: w.result.Keys - f.replaced, Replaced: f.replaced, Conflicts: append([]string{}, w.conflicts...)}
	shares := f.compression.estimator.Shares()
	for _, n := range w.target.view.Primaries() {
		state := w.target.state(n)
		if state.Proxied {
			return nil, fmt.Errorf("%s is a proxy port, which hides the memory limits that a dry run needs: specify a node's client port", n.Addr)
		}
		if !state.Known {
			return nil, fmt.Errorf("%s refuses INFO, which a dry run needs for the memory limits", n.Addr)
		}
		limit := state.MaxMemory
		if restored := w.shared.maxMemory(); restored > 0 {
			limit = min(cmp.Or(limit, restored), restored)
		}
		// A tenant's limit counts plain sizes, and so does a node that will not compress.
		plain := memoryAccount{expansion: 1 + float64(state.CompressionSaving)/float64(max(state.UsedMemory, 1))}
		node := memoryAccount{used: state.UsedMemory, limit: limit, evicts: state.Evicts, expansion: 1}
		node.saves = shares[n.ID]
		if _, compresses := f.compression.limits[n.ID]; !compresses {
			node.used += state.CompressionSaving
			node.expansion = plain.expansion
		}
		out.Memory = append(out.Memory, f.use(n, topology.TenantRef{}, node))
		tenants, err := w.tenants.usageOn(n)
		if err != nil {
			return nil, err
		}
		for _, t := range tenants {
			if t.Number.Pinned() && !n.Slots.Has(t.Number.Slot()) {
				continue
			}
			plain.used, plain.limit, plain.evicts = t.UsedMemory, t.LimitOn(n), t.Evicts
			out.Memory = append(out.Memory, f.use(n, t.TenantRef, plain))
		}
	}
	out.Fits = !slices.ContainsFunc(out.Memory, func(m MemoryUse) bool { return !m.Fits })
	return out, nil
}

// memoryAccount is how a memoryOwner counts its memory.
type memoryAccount struct {
	used, limit int64
	evicts      bool
	expansion   float64 // what it counts for each byte of MEMORY USAGE, on average
	saves       float64 // the share of the restored keys' memory that compression takes off
}

func (f *forecast) use(n *topology.Node, t topology.TenantRef, a memoryAccount) MemoryUse {
	owner := memoryOwner{n.ID, t.Number}
	growth, getsKeys := f.growth[owner]
	saving := int64(a.saves * float64(growth))
	start := a.used - int64(a.expansion*float64(f.freed[owner]))
	after := max(start-int64(a.expansion*float64(f.overwritten[owner])), 0) + growth - saving
	refusesWrites := start > a.limit && !a.evicts // That includes a RESTORE which would shrink a value.
	fits := a.limit == 0 || !getsKeys || after <= a.limit && !refusesWrites
	return MemoryUse{
		Node: n.Addr, Tenant: t.Name, Used: a.used, After: after, Limit: a.limit, Fits: fits, Saving: saving,
	}
}
