package match

import (
	"context"

	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/vectors"
)

// Corpus is the immutable state that a query reads.
type Corpus struct {
	Definition *schema.Definition
	Synonyms   Synonyms
	Languages  []string // includes those of all documents
	Parts      []*segment.Part
	Layers     []Layer
}

// Layer has the vectors of consecutive parts. An index is one layer, and each overlay adds another.
type Layer struct {
	Parts   int
	Vectors []*vectors.View // by field; nil for other types
}

// Options modify a query.
type Options struct {
	Language      string
	Scorer        Scorer
	TanhFactor    float64
	MaxExpansions int
	// Scored says whether the scores of terms are needed.
	Scored bool
	// Statistics are those that Use will get, or nil for the plan's own.
	Statistics *Statistics
	ScoresTags bool
	Explains   bool // prepares for Explain
	// Hold may be nil. It is called with the plan's memory as that grows, and its error stops the plan.
	Hold func(bytes int64) error
}

// A matcher selects documents of the current part, without regard to deletions.
type matcher interface {
	// bind moves to the current part, and estimates the number of matches.
	bind() int
	// all returns the matches in a list that the caller owns.
	all() []uint32
	// keep removes the other documents from a sorted list, in place.
	keep(docs []uint32) []uint32
}

// A Plan is a compiled query, for use by one goroutine.
type Plan struct {
	*scratch
	corpus  *Corpus
	options Options
	query   *query.Query

	root       matcher
	scored     []*term
	expansions []expansion
	ranges     []*vectorRange
	// These are set only with Options.Explains.
	tree     query.Node
	compiled map[query.Node]matcher

	// These count what the plan holds in memory.
	lists, positions, inRanges int
	held                       int64 // what Options.Hold has been told

	averageLength, dampingPerLength float64
	maxFrequency                    uint32
	overlaps                        []overlap // by part; see keepOverlap

	part       *segment.Part
	partNumber int
	matches    []uint32

	ctx  context.Context
	work int
	err  error
}

// Compile prepares a query. The plan must be closed.
func Compile(ctx context.Context, corpus *Corpus, q *query.Query, options Options) (*Plan, error) {
	root, err := query.WithGrams(q.Root, corpus.Definition, corpus.Synonyms, options.Language)
	if err != nil {
		return nil, err
	}
	p := &Plan{scratch: scratches.Get().(*scratch), corpus: corpus, options: options, query: q, ctx: ctx, err: ctx.Err()}
	if options.Explains {
		p.tree, p.compiled = root, map[query.Node]matcher{}
	}
	p.root = p.compile(root, scope{weight: 1})
	if p.err != nil {
		p.Close()
		return nil, p.err
	}
	return p, nil
}

// Close releases the plan's memory.
func (p *Plan) Close() {
	p.recycle(p.matches)
	scratches.Put(p.scratch)
	p.scratch = nil
}

// Err returns why the plan has stopped. The result of the call during which it stopped is meaningless.
func (p *Plan) Err() error { return p.err }

func (p *Plan) fail(err error) {
	if p.err == nil {
		p.err = err
	}
}

// spend counts work, in postings, and reports whether the query may go on.
func (p *Plan) spend(work int) bool {
	if p.work += work + 1; p.work > 1<<14 {
		p.checkContext()
	}
	return p.err == nil
}

// checkContext is separate so that spend is inlined.
//
//go:noinline
func (p *Plan) checkContext() {
	p.work = 0
	p.fail(p.ctx.Err())
}

func (p *Plan) enter(part int) {
	p.part, p.partNumber, p.usedCursors = p.corpus.Parts[part], part, 0
}

// Bind selects the part for Matches, Scores and Top.
func (p *Plan) Bind(part int) {
	p.enter(part)
	p.root.bind()
}

// Matches returns the live documents that match, without regard to KNN. They are sorted, and valid until
// the next call.
func (p *Plan) Matches() []uint32 {
	p.recycle(p.matches)
	p.matches = p.part.KeepLive(p.root.all())
	if !p.spend(len(p.matches)) {
		return nil
	}
	return p.matches
}
