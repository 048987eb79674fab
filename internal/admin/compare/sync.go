package compare

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"clusternode/internal/admin/client"
)

// Sync makes a comparison a part of `cluster sync`. It then covers only the keys that sync copies, and ends with
// the first keys that it reports.
type Sync struct {
	Mode Mode
	Part Part
	// Copy copies keys of a database of the source again, or deletes them on the target.
	Copy func(db int, keys []string) error
	// Read is called after each page, and may wait.
	Read func(Page) error
	// StatsDiffer takes the keys with a difference of the kind [DiffersGroupStats], which are not reported.
	StatsDiffer func(key string)
}

// Part is one of several comparisons that together cover all keys. Each scans some shards of one side. The zero value
// is the whole.
//
// All parts of the source must end before one of the target begins. Otherwise a key could still exist when the target's
// scan asks for it, and have expired when the source's scan reaches it. Neither would then examine it.
type Part struct {
	Index, Count int
	OfSource     bool
}

func (p Part) scansSource() bool { return p.Count == 0 || p.OfSource }
func (p Part) scansTarget() bool { return p.Count == 0 || !p.OfSource }

func (p Part) has(rank int) bool { return p.Count == 0 || rank%p.Count == p.Index }

// part works on nil.
func (s *Sync) part() Part {
	if s == nil {
		return Part{}
	}
	return s.Part
}

// Mode says what a Sync does with a key that differs.
type Mode int

const (
	// Live copies it, and reports nothing. Clients are writing.
	Live Mode = iota
	// Final copies it, and reports it if it still differs.
	Final
	// Unchanged copies nothing, and reports it.
	Unchanged
)

// Page is some keys that a scan has returned. There is at least one.
type Page struct {
	DB       int // of the source
	Keys     []string
	OfSource bool  // otherwise the scan was that of the target
	Bytes    int64 // read from the source
}

// repairDelays are the waits before each further reading. A key or field that expires while it is read needs several.
var repairDelays = [...]time.Duration{0, 10 * time.Millisecond, 100 * time.Millisecond, 400 * time.Millisecond, time.Second}

func (c *comparison) repair(keys []string) error {
	r := c.o.Sync
	var slowest time.Duration // reading of a batch
	for round := 1; len(keys) > 0; round++ {
		if r.Mode != Unchanged {
			if err := r.Copy(c.db.source, keys); err != nil || r.Mode == Live {
				return err
			}
		}
		if err := sleep(c.ctx, repairDelays[round-1]); err != nil {
			return err
		}
		// Hash fields expire while they are read, even without writes. Those that may do so are left out. The key has
		// been copied or found equal since the writes stopped.
		margin := time.Duration(round-1) * (4*slowest + 250*time.Millisecond)
		var left []string
		for batch := range slices.Chunk(keys, pipelineWeight) {
			began := time.Now()
			different, err := c.readAgain(batch, margin, round == len(repairDelays))
			if err != nil {
				return err
			}
			left, slowest = append(left, different...), max(slowest, time.Since(began))
		}
		keys = left
	}
	if c.result.Count > 0 {
		return errGaveUp
	}
	return nil
}

// readAgain returns the keys that differ, or reports them in the last round. It leaves out hash fields that expire
// within the margin.
func (c *comparison) readAgain(keys []string, margin time.Duration, last bool) (different []string, err error) {
	var now, horizon int64 // by the later of both clocks
	for _, side := range []*compareSide{c.source, c.target} {
		clock, err := side.shards[0].Conn.Do("TIME")
		if err != nil && client.ErrorReply(err) == "" {
			return nil, side.explain(err)
		}
		now = max(now, cmp.Or(client.Milliseconds(clock), time.Now().UnixMilli()))
	}
	if margin > 0 {
		horizon = now + margin.Milliseconds()
	}
	pairs, err := c.read(keys, horizon)
	for i := range pairs {
		kind, detail := c.differs(&pairs[i])
		switch at := pairs[i].source.expireAt; {
		case kind == "":
		case kind == DiffersMissing && at > 0 && at <= now: // The target's clock is ahead.
		case !last:
			different = append(different, keys[i])
		case kind == DiffersGroupStats:
			c.o.Sync.StatsDiffer(keys[i])
		default:
			c.reportKey(keys[i], kind, detail)
		}
	}
	return different, err
}

// errGaveUp ends a Sync, because the other keys cannot change its outcome.
var errGaveUp = errors.New("a key differs")
