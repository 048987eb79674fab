package archive

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/testing/testrun"
)

// TestSimulation runs two shards of two nodes in simulated time, with the real machine, driver, recorder, spool and catalog.
// It requires that:
//
//   - a point has data that its slots had at most two ticks before its time;
//   - there is no gap, unless the run has faults that lose or replace data, or a failover misses a whole branch;
//   - a point that a node reports can be restored;
//   - a lifecycle rule of the documented length deletes nothing that the retention needs.
//
// SEED is the first seed, and SEEDS their number.
func TestSimulation(t *testing.T) {
	first, _ := strconv.ParseUint(os.Getenv("SEED"), 10, 64)
	count, err := strconv.Atoi(os.Getenv("SEEDS"))
	if err != nil {
		count = testrun.Count(18, 600)
	}
	seeds := []uint64{31, 34, 275} // the time of the writes after an AOF's last mark matters in these
	seeds = append(seeds, 198)     // and that of a replica's last writes while it catches up
	for seed := first; seed < first+uint64(count); seed++ {
		seeds = append(seeds, seed)
	}
	for i, seed := range seeds {
		t.Run(fmt.Sprint("SEED=", seed), func(t *testing.T) {
			if i >= 2 {
				testrun.Tier2(t)
			}
			synctest.Test(t, func(t *testing.T) { newSim(t, seed).run() })
		})
	}
}

type sim struct {
	t        *testing.T
	random   *rand.Rand
	store    *simStore
	settings machine.Settings

	synchronous bool
	readsAOF    bool // otherwise only the replica can close the gap of a crash
	lossy       bool

	shards []*simShard
	owners [4]*simShard
	epoch  uint64
	served [4][]servedValue
	trace  []string

	promotion uint64
	rival     *sim // the other region after a promotion, which runs at the same time; or nil
}

type simShard struct {
	id               string
	epoch            uint64
	primary, replica *simNode
	idle, lagging    bool
}

type servedValue struct {
	since  time.Time
	value  uint64
	offset int64
	lost   bool // with the files that had it, so the archive may lack it too
}

func newSim(t *testing.T, seed uint64) *sim {
	s := &sim{t: t, random: rand.New(rand.NewPCG(seed, 0)), store: &simStore{objects: map[string]simObject{}}}
	s.settings = machine.Settings{MaxDelay: time.Second, Retention: 40 * time.Second, BaseInterval: 20 * time.Second, Keys: "none"}
	s.synchronous, s.lossy, s.readsAOF = seed%2 == 1, seed%3 == 2, s.random.IntN(4) > 0
	for i := range 2 {
		s.epoch++
		shard := &simShard{id: digest(i), epoch: s.epoch}
		node := func(name string) *simNode {
			return &simNode{sim: s, shard: shard, name: fmt.Sprint(name, i), spoolDir: t.TempDir(), aof: simAOF{id: s.newReplID()}}
		}
		shard.primary, shard.replica = node("a"), node("b")
		s.shards, s.owners[2*i], s.owners[2*i+1] = append(s.shards, shard), shard, shard
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("synchronous %v, reads the AOF %v, lossy %v\n%s", s.synchronous, s.readsAOF, s.lossy, strings.Join(s.trace, "\n"))
		}
		s.eachRegion(func(s *sim) { s.eachNode(func(n *simNode) { n.stop(false) }) })
	})
	return s
}

func (s *sim) newReplID() string { return fmt.Sprintf("%040x", s.random.Uint64()) }

func (s *sim) logf(text string, args ...any) {
	s.trace = append(s.trace, catalog.FormatTime(time.Now())+" "+fmt.Sprintf(text, args...))
}

func (s *sim) eachNode(f func(*simNode)) {
	for _, shard := range s.shards {
		for _, n := range []*simNode{shard.primary, shard.replica} {
			if n.up() {
				f(n)
			}
		}
	}
}

func (s *sim) run() {
	for _, shard := range s.shards {
		shard.primary.start(false)
		shard.replica.start(true)
	}
	s.pass(50)
	began := time.Now()
	keepsAllWrites := s.readsAOF && !s.lossy
	for range 12 {
		s.fault(s.shards[s.random.IntN(2)])
		s.pass(5 + s.random.IntN(30))
	}
	s.store.setOutage(false)
	s.checkSince(began)
	if s.random.IntN(4) == 0 {
		rule := s.settings.Retention + 2*s.settings.BaseInterval
		s.pass(int(rule / tick))
		s.store.expire(time.Now().Add(-rule))
		s.lossy = false
		s.checkSince(began)
	}
	if keepsAllWrites {
		began = time.Now()
		s.losePrimaryAfterReplicaRestarts(s.shards[s.random.IntN(2)])
		s.checkSince(began)
		began = time.Now()
		s.crashAfterFirstWrites(s.shards[s.random.IntN(2)])
		s.checkSince(began)
		s.crashBeforeTheReplicaAttaches(s.shards[s.random.IntN(2)])
	}
}

// crashAfterFirstWrites is a crash loop: each new primary accepts a write, and fails before its first tick.
func (s *sim) crashAfterFirstWrites(shard *simShard) {
	s.store.setOutage(s.random.IntN(2) == 0)
	clean := s.random.IntN(2) == 0
	for range 2 + s.random.IntN(3) {
		p := shard.primary
		p.stop(clean)
		clean = false
		s.pass(10)
		if s.random.IntN(2) == 0 {
			s.promote(shard)
			p.start(true)
		} else {
			p.start(false)
			shard.replica.linked = false
		}
		shard.primary.unconfirmed = s.synchronous
		shard.primary.write(slices.Index(s.owners[:], shard), 3, s.random.Uint64())
		shard.primary.unconfirmed = false
		s.replicate()
	}
	s.pass(10)
	s.store.setOutage(false)
}

// crashBeforeTheReplicaAttaches promotes both nodes in turn, so that their branches fork from the same one. With
// asynchronous replication, the downtime is a gap, but the last point before it has all acknowledged writes.
func (s *sim) crashBeforeTheReplicaAttaches(shard *simShard) {
	began, i := time.Now(), slices.Index(s.owners[:], shard)
	s.store.setOutage(s.random.IntN(2) == 0)
	s.failOverManually(shard)
	shard.lagging = true
	p := shard.primary
	p.write(i, 3, s.random.Uint64())
	s.replicate()
	s.pass(s.random.IntN(2) * s.random.IntN(30))
	acknowledged := p.data[i]
	p.stop(false)
	s.pass(20)
	shard.lagging = false
	s.promote(shard)
	s.pass(s.random.IntN(10))
	p.start(true)
	s.pass(10)
	s.store.setOutage(false)
	s.lossy = !s.synchronous
	lineage := s.checkSince(began)
	if s.synchronous {
		return
	}
	periods := lineage.Periods(quarter(i))
	require.Len(s.t, periods, 2)
	plan, err := lineage.Plan(s.t.Context(), catalog.Request{At: periods[0].To, Slots: quarter(i)})
	require.NoError(s.t, err)
	require.Equal(s.t, acknowledged, s.restore(plan)[i])
}

// losePrimaryAfterReplicaRestarts leaves the writes of an outage only on a replica that has restarted during it.
func (s *sim) losePrimaryAfterReplicaRestarts(shard *simShard) {
	p, r := shard.primary, shard.replica
	s.store.setOutage(true)
	s.pass(s.random.IntN(30))
	for range 1 + s.random.IntN(2) {
		r.stop(s.random.IntN(2) == 0)
		s.pass(s.random.IntN(2) * s.random.IntN(20))
		r.start(true)
		s.pass(1 + s.random.IntN(2)*s.random.IntN(20))
	}
	p.stop(false)
	s.logf("%s loses its disk", p.name)
	p.aof, p.saved, p.spoolDir = simAOF{id: s.newReplID()}, saved{}, s.t.TempDir()
	s.pass(10)
	s.promote(shard)
	p.start(true)
	s.pass(10)
	s.store.setOutage(false)
}

// pass runs for some ticks. It ends after the writes that follow the last marks.
func (s *sim) pass(ticks int) {
	for range ticks {
		time.Sleep(tick/2 + time.Microsecond) // never together with a timer of the spool or a recorder
		synctest.Wait()
		s.eachRegion((*sim).tickNodes)
		time.Sleep(tick / 2)
		synctest.Wait()
		s.eachRegion((*sim).writeSome)
	}
}

func (s *sim) eachRegion(f func(*sim)) {
	f(s)
	if s.rival != nil {
		f(s.rival)
	}
}

func (s *sim) tickNodes() {
	s.eachNode((*simNode).tick)
	s.replicate()
}

func (s *sim) writeSome() {
	for i, shard := range s.owners {
		if s.random.IntN(100) == 0 {
			shard.idle = !shard.idle
		}
		if shard.primary.up() && !shard.idle && shard.primary.undecided == nil && s.random.IntN(2) == 0 {
			shard.primary.write(i, 3, s.random.Uint64())
		}
	}
	s.replicate()
}

// replicate also commits writes, and notes what clients can read.
func (s *sim) replicate() {
	for _, shard := range s.shards {
		p := shard.primary
		if !p.up() || shard.lagging && s.synchronous {
			continue
		}
		if shard.replica.up() && !shard.lagging {
			shard.replica.replicate(p)
		}
		p.commit.Store(max(p.commit.Load(), p.stream.Offset()))
		for i, owner := range s.owners {
			if past := s.served[i]; owner == shard && (past == nil || past[len(past)-1].value != p.data[i]) {
				s.served[i] = append(past, servedValue{since: time.Now(), value: p.data[i], offset: p.stream.Offset()})
			}
		}
	}
}

func (s *sim) fault(shard *simShard) {
	p, r := shard.primary, shard.replica
	downtime, clean := s.random.IntN(20), s.random.IntN(3) == 0
	if !s.readsAOF && !s.lossy { // the replica must have everything that is not uploaded
		s.store.setOutage(false)
		s.pass(130)
	}
	switch s.random.IntN(9) {
	case 0:
		s.logf("outage: %v", s.store.outage == nil)
		s.store.setOutage(s.store.outage == nil)
	case 1:
		p.stop(clean)
		s.pass(downtime)
		p.start(false)
		r.linked = false
		if i := slices.Index(s.owners[:], shard); downtime%4 == 0 { // it finds out that a migration has failed
			p.undecided = quarter(i)
			s.pass(3)
			s.epoch++
			p.undecided, shard.epoch = nil, s.epoch
		}
	case 2:
		r.stop(clean)
		s.pass(downtime)
		r.start(true)
	case 3: // the whole shard, and either node may be elected
		p.stop(clean || !s.readsAOF)
		r.stop(clean)
		s.pass(downtime)
		if s.random.IntN(2) == 0 {
			s.elect(shard)
		}
		shard.primary.start(false)
		shard.replica.start(true)
	case 4, 5:
		shard.lagging = true
		s.pass(s.random.IntN(2) * s.random.IntN(15))
		p.stop(clean)
		s.pass(downtime)
		shard.lagging = false
		if !s.readsAOF || s.lossy {
			s.loseWritesAfter(shard, r.stream.Offset())
		}
		s.promote(shard)
		s.pass(s.random.IntN(10))
		p.start(true)
	case 6:
		s.failOverManually(shard)
	case 7:
		s.migrate(1+s.random.IntN(2), shard) // each shard keeps a quarter
	case 8:
		if s.lossy {
			s.loseData(shard)
		}
	}
}

func (s *sim) elect(shard *simShard) {
	s.logf("%s is elected", shard.replica.name)
	s.epoch++
	shard.primary, shard.replica, shard.epoch = shard.replica, shard.primary, s.epoch
}

func (s *sim) promote(shard *simShard) {
	s.elect(shard)
	p := shard.primary
	p.shiftID(s.newReplID())
	p.decide(p.machine.HistoryChanged)
	p.repl.Replica = false
	if s.synchronous {
		p.commit.Store(0)
	}
	p.decide(p.machine.HistoryChanged)
}

func (s *sim) failOverManually(shard *simShard) {
	p := shard.primary
	p.repl.Replica, p.linked = true, false
	p.decide(p.machine.HistoryChanged)
	s.promote(shard)
}

func (s *sim) migrate(i int, to *simShard) {
	from := s.owners[i].primary
	if from == to.primary {
		return
	}
	s.logf("quarter %d moves to %s", i, to.primary.name)
	to.primary.write(i, 0, from.data[i])
	s.epoch++
	s.owners[i], to.epoch = to, s.epoch
	for slot := range quarter(i).All() {
		if from.machine.Owns(slot) {
			from.decide(func(in *machine.Input) { from.machine.SlotLost(in, slot) })
		}
	}
	from.write(i, 0, 0)
}

func (s *sim) loseData(shard *simShard) {
	if s.random.IntN(3) > 0 {
		n := []*simNode{shard.primary, shard.replica}[s.random.IntN(2)]
		s.logf("%s reloads other data", n.name)
		n.data = simData{s.random.Uint64(), s.random.Uint64(), s.random.Uint64(), s.random.Uint64()}
		n.decide(n.machine.DataReplaced)
		return
	}
	p := shard.primary
	p.stop(false)
	if f := &p.aof; len(f.commands) > 1 {
		keep := max(len(f.commands)-1-s.random.IntN(40), 1)
		s.logf("its AOF loses %d commands", len(f.commands)-keep)
		f.id, f.offset, f.commands = f.commands[keep-1].ID, f.commands[keep].Offset, f.commands[:keep]
	}
	s.loseWritesAfter(shard, p.aof.offset)
	s.pass(10)
	p.start(false)
	shard.replica.linked = false
}

func (s *sim) loseWritesAfter(shard *simShard, offset int64) {
	for i, past := range s.served {
		for k := len(past) - 1; s.owners[i] == shard && k >= 0 && past[k].offset > offset; k-- {
			past[k].lost = true
		}
	}
}

// checkSince waits for the uploads, and restores times within the retention.
func (s *sim) checkSince(began time.Time) *catalog.Lineage {
	end := time.Now()
	s.pass(120)
	c, err := catalog.Load(s.t.Context(), s.store, catalog.Options{})
	require.NoError(s.t, err)
	lineage, err := c.Choose("")
	require.NoError(s.t, err)
	if oldest := time.Now().Add(-s.settings.Retention); oldest.After(began) {
		began = oldest
	}
	if !s.lossy {
		periods := lineage.Periods(nil)
		require.True(s.t, slices.ContainsFunc(periods, func(p catalog.Period) bool { return !p.From.After(began) && !p.To.Before(end) }), "a gap: %v", periods)
	}
	for at := began; at.Before(end); at = at.Add(time.Duration(s.random.IntN(1000)) * time.Millisecond) {
		i := s.random.IntN(4)
		plan, err := lineage.Plan(s.t.Context(), catalog.Request{At: at, Slots: quarter(i)})
		if err != nil && s.lossy {
			require.ErrorAs(s.t, err, new(*catalog.GapError))
			continue
		}
		require.NoError(s.t, err)
		s.requireServed(i, s.restore(plan)[i], at.Add(-2*tick), at)
	}
	for i, shard := range s.owners {
		status := shard.primary.machine.Status(time.Now(), false)
		require.Less(s.t, status.Age, 2*s.settings.MaxDelay)
		plan, err := lineage.Plan(s.t.Context(), catalog.Request{Slots: quarter(i), AcceptStale: s.lossy})
		require.NoError(s.t, err)
		s.requireServed(i, s.restore(plan)[i], status.LatestPoint.Add(-time.Millisecond), time.Now())
	}
	return lineage
}

func (s *sim) requireServed(i int, value uint64, from, to time.Time) {
	past := s.served[i]
	var times []string
	for k, v := range past {
		if v.value != value {
			continue
		}
		outdated := slices.ContainsFunc(past[k+1:], func(later servedValue) bool { return !later.lost && later.since.Before(from) })
		if !v.since.After(to) && !outdated {
			return
		}
		times = append(times, catalog.FormatTime(v.since))
	}
	s.t.Fatalf("at %s, quarter %d has the data of %v", catalog.FormatTime(to), i, times)
}

func (s *sim) restore(plan *catalog.Plan) (data simData) {
	read := func(pieces []catalog.Piece) (all []byte) {
		for _, p := range pieces {
			object, err := s.store.Get(s.t.Context(), p.Name, format.MaxObject)
			require.NoError(s.t, err, p.Name)
			opened, err := format.Open(p.Name, object)
			require.NoError(s.t, err)
			content, err := opened.Content(nil, format.PartSize, nil)
			require.NoError(s.t, err)
			all = append(all, content[p.Skip:p.Skip+p.Length]...)
		}
		return all
	}
	require.Equal(s.t, "shared", string(read([]catalog.Piece{{Name: plan.Shared, Length: 6}})))
	require.Len(s.t, plan.Sources, 1)
	require.NoError(s.t, json.Unmarshal(read(plan.Sources[0].Base), &data))
	for _, command := range simCommands(read(plan.Sources[0].Stream)) {
		data.apply(command)
	}
	return data
}
