package assess

import (
	"iter"
	"math/rand/v2"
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
	// batchKeys is the number of keys that are measured at the same time.
	batchKeys = 128
	// totalBytes is the size of all replies after which no more elements are read.
	totalBytes = 256 << 20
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

	compression *compressionMeter

	wholeLeft atomic.Int64
	totalLeft atomic.Int64
	exhausted atomic.Bool // a key was left out because of totalBytes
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
	m.totalLeft.Store(totalBytes)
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
	depth, _, err := ask(p.Conn, "CONFIG", "GET", "list-compress-depth")
	if err != nil {
		return err
	}
	r := &reader{meter: m, conn: p.Conn, window: newWindow(p.room()), room: p.room(), mayCompress: client.FieldOf(depth, "list-compress-depth") != "0"}
	for _, db := range p.databases() {
		own := slices.DeleteFunc(slices.Clone(keys), func(key *sampledKey) bool { return key.part.primary != p || key.part.db != db })
		if len(own) == 0 {
			continue
		}
		if selected, err := p.use(db); !selected {
			return err
		}
		rand.Shuffle(len(own), func(i, j int) { own[i], own[j] = own[j], own[i] }) // totalBytes may leave out the last ones.
		for batch := range slices.Chunk(own, batchKeys) {
			if err := r.measureBatch(batch); err != nil {
				return err
			}
		}
	}
	return nil
}

// budget returns how many bytes of a collection may be read.
func (m *meter) budget(key *sampledKey) int {
	return min(leastKeyBytes+int(sharedBytes*m.share(key)), mostKeyBytes)
}

// reader reads the sampled values of one primary.
type reader struct {
	meter       *meter
	conn        *client.Conn
	window      *window
	room        int64 // see primary.room
	mayCompress bool  // the nodes of lists
}

// request is a command for the source.
type request struct {
	args  []string
	reads int // its part of the window; 0 if it is quick and its reply is short
}

// measureBatch runs a coroutine for each key, and sends as many of their next commands in a pipeline as the window allows.
func (r *reader) measureBatch(keys []*sampledKey) error {
	var active []*probe
	for _, key := range keys {
		p := &probe{sampledKey: key, reader: r}
		next, stop := iter.Pull(p.run)
		defer stop()
		p.next = next
		p.request, _ = next()
		active = append(active, p)
	}
	for len(active) > 0 {
		var commands [][]string
		var sent []*probe
		reads := 0
		for _, p := range active {
			if p.request.reads == 0 || reads == 0 || reads+p.request.reads <= r.window.reads {
				reads += p.request.reads
				commands = append(commands, p.request.args)
				sent = append(sent, p)
			}
		}
		// Redis evicts before it runs a command, so nothing may follow a large reply in a pipeline with a single read.
		if last := slices.IndexFunc(sent, func(p *probe) bool { return p.request.reads > 0 }); last >= 0 {
			end := len(sent) - 1
			sent[last], sent[end] = sent[end], sent[last]
			commands[last], commands[end] = commands[end], commands[last]
		}
		began := time.Now()
		replies, err := r.conn.Exchange(client.Timeout, commands)
		if err != nil {
			return err
		}
		if err := pace(r.meter.access, began, 0); err != nil {
			return err
		}
		largest := 0
		for i, p := range sent {
			size := replyBytes(replies[i])
			largest = max(largest, size)
			r.meter.totalLeft.Add(-int64(size))
			p.reply = replies[i]
			p.request, _ = p.next()
		}
		if reads > 0 {
			r.window.adjust(largest)
		}
		active = slices.DeleteFunc(active, func(p *probe) bool { return p.request.args == nil })
	}
	return nil
}

// probe measures one key.
type probe struct {
	partial bool // only a part of the value has been stored

	*sampledKey
	*reader
	hasTTL bool
	// expected is the likely size on the source, if that can be told more closely than by the extent. Otherwise it is 0.
	expected float64

	next    func() (request, bool)
	yield   func(request) bool // nil after the batch has failed
	request request            // without args after the last one
	reply   resp.Value
	fetched int  // bytes of the replies to reads
	starved bool // a read was left out because of totalBytes
}

func (p *probe) run(yield func(request) bool) {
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
	if p.starved {
		p.bytes = 0
		p.meter.exhausted.Store(true)
	}
}

// ask sends a command with a short reply to the source.
func (p *probe) ask(args ...string) resp.Value { return p.send(request{args: args}) }

// read sends a command whose reply may have any size.
func (p *probe) read(args ...string) resp.Value {
	if p.meter.totalLeft.Load() <= 0 {
		p.starved = true
		return resp.Value{Type: '-'}
	}
	reply := p.send(request{args, 1})
	p.fetched += replyBytes(reply)
	return reply
}

func (p *probe) send(r request) resp.Value {
	if p.yield == nil || !p.yield(r) {
		p.yield = nil
		return resp.Value{Type: '-'}
	}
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
	limit := min(max(p.room/4, mostDumpBytes), mostKeyBytes)
	return size <= float64(limit) && p.meter.wholeLeft.Add(-int64(size)) >= 0
}

// restore measures a value through DUMP.
func (p *probe) restore(size float64) float64 {
	m := p.meter
	if !m.mayDump || size > mostDumpBytes || !p.mayReadWhole(size) {
		return 0
	}
	payload := p.read("DUMP", p.name)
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
	commands = append(slices.Clip(commands), []string{"OBJECT", "ENCODING", p.name}, []string{"DUMP", p.name},
		[]string{"MEMORY", "USAGE", p.name}, []string{"DEL", p.name})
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
	last := replies[len(replies)-4:]
	p.sampleStored(last[0].Str, last[1].Str)
	return float64(client.IntegerOf(last[2]))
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
	p.partial = true
	bytes := p.store(slices.Concat([][]string{p.meter.unpacked}, commands, [][]string{p.meter.packed})...)
	if bytes == 0 {
		return 0
	}
	fixed := float64(keyOverhead + len(p.name))
	return p.corrected(fixed+(bytes-fixed)*float64(length)/float64(read), length)
}
