package appgen

import (
	"math/rand/v2"
	"time"
)

// Generator produces the requests of an application, batch by batch.
type Generator struct {
	app     App
	login   func(database int) [2]string
	rng     *rand.Rand
	out     encoder
	parts   [Clients][]part
	records int // of one client in all data sets
	batches int // generated so far
	total   int // batches in all phases
	lookups int
}

// part is one client's share of a data set.
type part struct {
	*dataset
	out     *encoder
	rng     *rand.Rand
	index   int // of the data set
	client  int
	written int   // records created
	swept   int   // records rewritten in order
	removed int   // records deleted
	entries []int // the last ID of each stream
	trimmed []int // the last deleted ID of each stream
}

// NewGenerator starts an application. login returns a client's first command, which selects its database or tenant.
func NewGenerator(a App, login func(database int) [2]string) *Generator {
	g := &Generator{app: a, login: login, rng: rand.New(rand.NewPCG(a.Seed, 0)), total: a.Requests() / a.Pipeline}
	for i := range a.datasets {
		d := &a.datasets[i]
		g.records += d.records
		for client := range Clients {
			p := part{dataset: d, out: &g.out, rng: g.rng, index: i, client: client}
			if d.kind == streamKind {
				p.entries = make([]int, d.keys)
				p.trimmed = make([]int, d.keys)
			}
			g.parts[client] = append(g.parts[client], p)
		}
	}
	return g
}

// Lookups returns the number of requests so far that get a null reply on a miss. No other request gets one.
func (g *Generator) Lookups() int { return g.lookups }

// Fill overwrites dst with the next batch; n must be App.Pipeline. It implements the Filler of bench/load, but takes
// its random numbers only from the application's seed.
func (g *Generator) Fill(dst []byte, n int, _ *rand.Rand) []byte {
	g.out = encoder{buf: dst[:0]}
	client := g.batches % Clients
	if g.batches < Clients {
		g.logIn(client)
	}
	now := Active * time.Duration(g.batches) / time.Duration(g.total)
	for g.out.requests < n {
		p := g.choosePart(client)
		fits := g.out.requests+p.requestsPerWrite() <= n
		if fits && g.rng.Float64() >= g.app.readShare && p.modify(now) {
			continue
		}
		if p.read(p.popular()) {
			g.lookups++
		}
	}
	g.batches++
	return g.out.buf
}

func (g *Generator) logIn(client int) {
	words := g.login(client % g.app.Databases)
	g.out.command(words[0], 1)
	g.out.word(words[1])
}

func (g *Generator) choosePart(client int) *part {
	parts := g.parts[client]
	for n := g.rng.IntN(g.records); n >= parts[0].records; parts = parts[1:] {
		n -= parts[0].records
	}
	return &parts[0]
}

// modify generates the write that the current phase calls for, and reports whether there was one.
func (p *part) modify(now time.Duration) bool {
	switch {
	case now < growth || p.written == 0:
		p.create(1)
	case p.shortLived():
		p.create(p.shift)
	case now >= growth+change:
		return p.deleteNext()
	case p.rng.IntN(2) == 0:
		p.write(p.popular(), p.shift)
	case p.hasMembers(): // a member cannot change its size
		p.create(p.shift)
	default:
		p.write(p.swept%p.written, p.shift)
		p.swept++
	}
	return true
}

func (p *part) create(scale float64) {
	p.write(p.written, scale)
	p.written++
}

// deleteNext deletes records in scattered order, at the rate that removes the data set's share within the phase.
func (p *part) deleteNext() bool {
	if p.rng.Float64() >= p.deleted*growth.Seconds()/deletion.Seconds() {
		return false
	}
	const prime = 1_000_003
	switch {
	case p.kind != stringKind && !p.wholeKeys:
		p.removeElements(int(int64(p.removed) * prime % int64(p.written)))
	case p.rng.IntN(p.records) < p.keys:
		p.begin("DEL", int(int64(p.removed)*prime%int64(p.keys)), 0)
	default:
		return false
	}
	p.removed++
	return true
}

// popular chooses a record that was written. The skew favors the oldest records, or the newest if they expire soon.
func (p *part) popular() int {
	u, position := p.rng.Float64(), float64(p.written)
	for range p.skew {
		position *= u
	}
	if p.shortLived() {
		return max(p.written-1-int(position), 0)
	}
	return int(position)
}
