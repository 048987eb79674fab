package assess

import (
	"errors"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/resp"
)

const (
	// scanBatch is the number of keys in one pipeline. Redis serves no other client meanwhile.
	scanBatch = 250
	// maxTypes bounds the names of types that are remembered.
	maxTypes = 256
	// keyOverhead approximates what a key takes besides its name and its elements.
	keyOverhead = 32
	// mostKeyOverhead is the most that it takes for that in Redis or Valkey.
	mostKeyOverhead = 112
)

// census is the result of a scan of all primaries.
type census struct {
	mu       sync.Mutex // guards what follows during the scan
	parts    []*part
	sample   sample
	examples map[string]*sampledKey // the first key of each type
	scanned  int64
	refused  int64  // keys whose type or size the source did not tell
	advice   string // for an incomplete scan
}

func newCensus(sampleSize int) *census {
	return &census{sample: sample{capacity: sampleSize}, examples: map[string]*sampledKey{}, advice: "Raise --timeout or --rate, so that all keys are scanned."}
}

// part is one database of one primary.
type part struct {
	primary  *primary
	db       int
	scanned  int64
	complete bool
	withheld bool // SELECT or SCAN is refused
	types    map[string]amount
}

// amount is a number of keys and the sum of their sizes.
type amount struct{ keys, size float64 }

// standsFor returns the number of keys that each scanned one represents.
func (p *part) standsFor() float64 {
	if p.complete || p.scanned == 0 {
		return 1
	}
	return max(1, float64(p.primary.keys[p.db])/float64(p.scanned))
}

func (c *census) count(typ string) (keys float64) {
	for _, p := range c.parts {
		keys += p.types[typ].keys
	}
	return keys
}

func (c *census) complete() bool {
	for _, p := range c.parts {
		if !p.complete {
			return false
		}
	}
	return true
}

// sizing is how a scan learns the size of a key.
type sizing int

const (
	noSizes       sizing = iota
	byMemoryUsage        // MEMORY USAGE
	byLength             // HLEN and its like; a size is then only roughly proportional to the memory
)

// scanner reads the type and the size of keys.
type scanner struct {
	access   *topology.Access
	sizing   sizing
	rate     int // keys per second on each primary
	deadline time.Time
	maxKeys  int64          // of each primary
	progress func(keys int) // may be nil
	*census
}

// eachPrimary calls f concurrently.
func (s *source) eachPrimary(f func(*primary) error) error {
	errs := make([]error, len(s.primaries))
	var all sync.WaitGroup
	for i, p := range s.primaries {
		all.Go(func() { errs[i] = f(p) })
	}
	all.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// scanPrimary gives each database an equal part of the remaining time and keys. Small ones leave theirs to the larger ones.
func (s *scanner) scanPrimary(p *primary) error {
	databases := p.databases()
	keysLeft := s.maxKeys
	for i, db := range databases {
		part := &part{primary: p, db: db, types: map[string]amount{}}
		s.mu.Lock()
		s.parts = append(s.parts, part)
		s.mu.Unlock()
		left := len(databases) - i
		deadline := time.Now().Add(time.Until(s.deadline) / time.Duration(left))
		if err := s.scanPart(part, deadline, keysLeft/int64(left)); err != nil {
			return err
		}
		keysLeft -= part.scanned
	}
	return nil
}

// scanPart reads at least scanBatch keys.
func (s *scanner) scanPart(part *part, deadline time.Time, maxKeys int64) error {
	selected, err := part.primary.use(part.db)
	if !selected {
		part.withheld = true
		return err
	}
	c := part.primary.Conn
	count := 1
	for cursor := "0"; ; {
		began := time.Now()
		reply, allowed, err := ask(c, "SCAN", cursor, "COUNT", strconv.Itoa(count))
		if !allowed {
			part.withheld = true
			return err
		}
		if len(reply.Elems) != 2 {
			return &client.ReplyError{Addr: c.Addr, Text: "the reply to SCAN is invalid"}
		}
		names := client.ElementTexts(reply.Elems[1])
		if err := s.probe(part, names); err != nil {
			return err
		}
		cursor = reply.Elems[0].Str
		part.complete = cursor == "0"
		most := min(scanBatch, s.rate)
		hasBatch := part.scanned >= int64(most) || len(names) == 0 && count == most
		if part.complete || part.scanned >= maxKeys || hasBatch && time.Now().After(deadline) {
			return nil
		}
		count = nextCount(count, replyBytes(reply.Elems[1])/max(len(names), 1), most)
		if err := pace(s.access, began, time.Duration(len(names))*time.Second/time.Duration(s.rate)); err != nil {
			return err
		}
	}
}

var errInterrupted = errors.New("interrupted")

// pace waits until a batch has had its period. It waits at least as long as the batch took, so a slow source gets less work.
func pace(a *topology.Access, began time.Time, period time.Duration) error {
	took := time.Since(began)
	if !a.Sleep(max(period-took, took)) {
		return errInterrupted
	}
	return nil
}

// probe adds keys to the census.
func (s *scanner) probe(part *part, names []string) error {
	commands := make([][]string, len(names))
	for i, name := range names {
		commands[i] = []string{"TYPE", name}
	}
	types, err := part.primary.Conn.Exchange(client.Timeout, commands)
	if err != nil {
		return err
	}
	sizes, err := s.sizes(part.primary.Conn, names, types)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, name := range names {
		switch typ := types[i]; {
		case typ.IsError() && !isRedirection(typ):
			s.refused++
		case !typ.IsError() && typ.Str != "none":
			s.add(sampledKey{part: part, name: name, typ: shortName(typ.Str), size: max(sizes[i], float64(keyOverhead+len(name)))})
		}
	}
	part.scanned += int64(len(names))
	s.scanned += int64(len(names))
	if s.progress != nil {
		s.progress(len(names))
	}
	return nil
}

func isRedirection(reply resp.Value) bool {
	return strings.HasPrefix(reply.Str, "MOVED ") || strings.HasPrefix(reply.Str, "ASK ")
}

// sizes returns 0 for a key whose size is unknown.
func (s *scanner) sizes(c *client.Conn, names []string, types []resp.Value) ([]float64, error) {
	var commands [][]string
	var asked []int
	for i, name := range names {
		t, known := valueTypes[types[i].Str]
		switch {
		case s.sizing == byMemoryUsage:
			commands = append(commands, []string{"MEMORY", "USAGE", name})
		case s.sizing == byLength && known:
			commands = append(commands, t.lengthCommand(name))
		default:
			continue
		}
		asked = append(asked, i)
	}
	replies, err := c.Exchange(client.Timeout, commands)
	sizes := make([]float64, len(names))
	for at, reply := range replies {
		i := asked[at]
		size := float64(client.IntegerOf(reply))
		if s.sizing == byLength {
			t := valueTypes[types[i].Str]
			size = float64(keyOverhead+len(names[i])) + t.unit*float64(t.length(reply))
		}
		sizes[i] = math.Min(size, 1<<50)
	}
	return sizes, err
}

func (c *census) add(key sampledKey) {
	if c.examples[key.typ] == nil {
		if len(c.examples) == maxTypes {
			return
		}
		example := key
		c.examples[key.typ] = &example
	}
	sum := key.part.types[key.typ]
	key.part.types[key.typ] = amount{sum.keys + 1, sum.size + key.size}
	c.sample.offer(key)
}
