package assess

import (
	"iter"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/resp"
)

// These bound what is read from the source.
const (
	// batchBytes bounds the keys that share a pipeline, because Redis serves no other client meanwhile.
	batchBytes = 256 << 10
	// mostDumpBytes is the largest value that is read with DUMP.
	mostDumpBytes = 256 << 10
	// A collection is read up to leastKeyBytes, plus its share of sharedBytes, but at most mostKeyBytes.
	leastKeyBytes = 8 << 10
	sharedBytes   = 32 << 20
	mostKeyBytes  = 4 << 20
	// wholeBytes is the total size of the values that can only be read at once. Each has at most mostKeyBytes.
	wholeBytes = 64 << 20
)

// meter finds out what sampled keys take in clusternode.
type meter struct {
	access *topology.Access
	sizing sizing
	// exactSizes means that the sizes are from MEMORY USAGE of clusternode, which is better than a part of a value.
	exactSizes bool
	share      func(*sampledKey) float64 // of all data, that a key represents

	wholeLeft atomic.Int64
	mayDump   bool
	fieldTTLs bool // the source may have hash field TTLs

	mu         sync.Mutex // guards what follows
	private    *client.Conn
	packed     []string          // CONFIG SET for the real encoding limits of the private server
	unpacked   []string          // CONFIG SET that turns the compact encodings off
	unloadable map[string]string // the error of RESTORE, by type
	err        error             // the first failure of the private server
}

func newMeter(a *topology.Access, private *client.Conn) (*meter, error) {
	m := &meter{access: a, private: private, unloadable: map[string]string{}, packed: []string{"CONFIG", "SET"}, unpacked: []string{"CONFIG", "SET"}}
	m.wholeLeft.Store(wholeBytes)
	for _, name := range []string{"hash-max-listpack-entries", "set-max-listpack-entries", "set-max-intset-entries", "zset-max-listpack-entries", "list-max-listpack-size"} {
		value, err := private.ConfigValue(name)
		if err != nil {
			return nil, err
		}
		m.packed = append(m.packed, name, value)
		m.unpacked = append(m.unpacked, name, "0")
	}
	return m, nil
}

// measure sets the bytes of those keys that are on a primary, and that it can read.
func (m *meter) measure(p *primary, keys []*sampledKey) error {
	for _, db := range p.databases() {
		own := slices.DeleteFunc(slices.Clone(keys), func(key *sampledKey) bool { return key.part.primary != p || key.part.db != db })
		if len(own) == 0 {
			continue
		}
		if selected, err := p.use(db); !selected {
			return err
		}
		for len(own) > 0 {
			count := m.batchLength(own)
			if err := m.measureBatch(p.Conn, own[:count]); err != nil {
				return err
			}
			own = own[count:]
		}
	}
	return nil
}

// batchLength returns how many of the keys are read together.
func (m *meter) batchLength(keys []*sampledKey) (count int) {
	const perKey = 2 << 10
	for bytes := 0.0; count < len(keys) && bytes < batchBytes; count++ {
		key := keys[count]
		bytes += perKey
		if valueTypes[key.typ].dumps {
			bytes += key.size
		} else if key.typ != "string" { // Only its length is read.
			bytes += min(key.size, float64(m.budget(key)))
		}
	}
	return count
}

// budget returns how many bytes of a collection may be read.
func (m *meter) budget(key *sampledKey) int {
	return min(leastKeyBytes+int(sharedBytes*m.share(key)), mostKeyBytes)
}

// measureBatch runs a coroutine for each key, and sends the next command of all of them in one pipeline.
func (m *meter) measureBatch(c *client.Conn, keys []*sampledKey) error {
	var active []*probe
	for _, key := range keys {
		p := &probe{sampledKey: key, meter: m}
		next, stop := iter.Pull(p.run)
		defer stop()
		p.next = next
		active = append(active, p)
	}
	for {
		var commands [][]string
		var waiting []*probe
		for _, p := range active {
			if args, more := p.next(); more {
				commands = append(commands, args)
				waiting = append(waiting, p)
			}
		}
		if len(waiting) == 0 {
			return nil
		}
		began := time.Now()
		replies, err := c.Exchange(client.Timeout, commands)
		if err != nil {
			return err
		}
		for i, p := range waiting {
			p.reply = replies[i]
		}
		active = waiting
		if err := pace(m.access, began, 0); err != nil {
			return err
		}
	}
}

// probe measures one key.
type probe struct {
	*sampledKey
	meter  *meter
	hasTTL bool

	next    func() ([]string, bool)
	yield   func([]string) bool // nil after the batch has failed
	reply   resp.Value
	fetched int // bytes of the replies
}

func (p *probe) run(yield func([]string) bool) {
	const missing = -2
	p.yield = yield
	ttl := client.IntegerOf(p.ask("PTTL", p.name))
	p.hasTTL = ttl > 0
	t, known := valueTypes[p.typ]
	if ttl == missing || !known {
		return
	}
	reply := p.ask(t.lengthCommand(p.name)...)
	if t.dumps {
		p.bytes = p.restore(max(p.size, t.unit*float64(t.length(reply))))
	}
	if p.bytes == 0 && !reply.IsError() && t.measure != nil {
		p.bytes = t.measure(p, t.length(reply), reply)
	}
}

// ask sends a command to the source.
func (p *probe) ask(args ...string) resp.Value {
	if p.yield == nil || !p.yield(args) {
		p.yield = nil
		return resp.Value{Type: '-'}
	}
	p.fetched += replyBytes(p.reply)
	return p.reply
}

func replyBytes(v resp.Value) int {
	const framing = 8
	n := framing + len(v.Str)
	for _, element := range v.Elems {
		n += replyBytes(element)
	}
	return n
}

// mayReadWhole charges a value that cannot be read in parts.
func (p *probe) mayReadWhole(size float64) bool {
	return size <= mostKeyBytes && p.meter.wholeLeft.Add(-int64(size)) >= 0
}

// restore measures a value through DUMP.
func (p *probe) restore(size float64) float64 {
	m := p.meter
	if !m.mayDump || size > mostDumpBytes || !p.mayReadWhole(size) {
		return 0
	}
	payload := p.ask("DUMP", p.name)
	if payload.IsError() || payload.Null {
		m.wholeLeft.Add(int64(size))
		return 0
	}
	return p.store([]string{"RESTORE", p.name, "0", payload.Str})
}

// store runs commands that create the key in the private server, and returns its memory there. It returns 0 if one fails.
func (p *probe) store(commands ...[]string) float64 {
	const year = "31536000"
	if p.hasTTL {
		commands = append(slices.Clip(commands), []string{"EXPIRE", p.name, year})
	}
	commands = append(slices.Clip(commands), []string{"MEMORY", "USAGE", p.name}, []string{"DEL", p.name})
	m := p.meter
	m.mu.Lock()
	defer m.mu.Unlock()
	replies, err := m.private.Exchange(client.Timeout, commands)
	if err != nil {
		m.err = err
		return 0
	}
	if failed := slices.IndexFunc(replies, resp.Value.IsError); failed >= 0 {
		if commands[failed][0] == "RESTORE" && strings.Contains(replies[failed].Str, "unsupported") {
			m.unloadable[p.typ] = strings.TrimPrefix(replies[failed].Str, "ERR ")
		}
		return 0
	}
	return float64(client.IntegerOf(replies[len(replies)-2]))
}

// storePart is store for read of a value's length elements. A part of a collection is kept out of the compact encodings,
// which the whole would not have.
func (p *probe) storePart(read int, length int64, commands ...[]string) float64 {
	if read == 0 {
		return 0
	}
	if int64(read) >= length {
		return p.store(commands...)
	}
	if p.meter.exactSizes {
		return p.size
	}
	bytes := p.store(slices.Concat([][]string{p.meter.unpacked}, commands, [][]string{p.meter.packed})...)
	if bytes == 0 {
		return 0
	}
	fixed := float64(keyOverhead + len(p.name))
	return fixed + (bytes-fixed)*float64(length)/float64(read)
}
