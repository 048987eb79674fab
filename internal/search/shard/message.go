package shard

import (
	"fmt"
	"math"
	"time"

	"clusternode/internal/encoding/varint"
	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/index"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/request"
	"clusternode/slots"
)

// The names of the fanout services.
const (
	QueryService  = "search.query"
	CursorService = "search.cursor"
)

// formatVersion begins every message. It also covers how a command becomes a plan.
const formatVersion = 1

// A Message travels between the coordinator and a shard.
type Message interface{ code(*coder) }

// Encode returns the bytes of a message.
func Encode(m Message) []byte {
	c := coder{Reader: varint.Reader{Rest: append(make([]byte, 0, 256), formatVersion)}}
	m.code(&c)
	return c.Rest
}

// Decode fills an empty message, which then refers to data.
func Decode(data []byte, m Message) error {
	if len(data) == 0 {
		return errMalformed
	}
	if data[0] != formatVersion {
		return fmt.Errorf("another node uses version %d of the search messages, and this one %d. Finish the upgrade", data[0], formatVersion)
	}
	c := coder{Reader: varint.Reader{Rest: data[1:]}, reading: true}
	m.code(&c)
	return c.finish()
}

type phase uint8

const (
	phaseStatistics phase = iota
	phaseMatch
	phaseLoad
	phaseSelect // the three above at once, for a single shard
	phaseAggregate
	phaseTagValues
)

// Question asks a shard for one phase of a query.
type Question struct {
	Index   string
	Version uint64       // of the coordinator's definition
	Command plan.Command // without MaxBytes and Memory, which each node sets for itself

	profile      bool
	partialAfter time.Duration // 0 means never

	phase      phase
	selection  int
	statistics []byte
	depth      int
	bestScore  float64
	documents  []*Document
}

func (q *Question) code(c *coder) {
	blob(c, &q.Index)
	c.bits(&q.Version)
	codeCommand(c, &q.Command)
	c.flag(&q.profile)
	integer(c, &q.partialAfter, math.MaxInt64)
	integer(c, &q.phase, phaseTagValues)
	c.count(&q.selection)
	blob(c, &q.statistics)
	c.count(&q.depth)
	c.float(&q.bestScore)
	list(c, &q.documents, codeDocument)
	if !c.extension(isExtended(&q.Command)) {
		return
	}
	codeNewDefaults(c, &q.Command)
	integer(c, &q.Command.ResultBytes, math.MaxInt64)
	optional(c, &q.Command.Ordering, func(c *coder, w *aggregate.Window) {
		c.count(&w.Count)
		c.flag(&w.Continues)
		blob(c, &w.After)
	})
}

// isExtended reports whether a command has a field that release 0.4.0 cannot decode.
func isExtended(command *plan.Command) bool {
	defers := command.ResultBytes > 0 || command.Ordering != nil
	return defers || command.AllMatches || command.ScoresTags || command.TanhFactor > 0 || command.MaxGroups > 0
}

func codeNewDefaults(c *coder, command *plan.Command) {
	c.flag(&command.AllMatches)
	c.flag(&command.ScoresTags)
	c.count(&command.TanhFactor)
	c.count(&command.MaxGroups)
}

func codeCommand(c *coder, command *plan.Command) {
	integer(c, &command.Kind, request.KindTagValues)
	list(c, &command.Args, blob)
	integer(c, &command.Dialect, request.MaxDialect)
	blob(c, &command.Scorer)
	c.count(&command.MinPrefix)
	c.count(&command.MaxExpansions)
	c.count(&command.MaxResults)
	c.count(&command.MaxRows)
}

type answer struct {
	Page
	data  []byte // statistics, or a partial aggregation
	tags  []string
	steps []Step
}

func (a *answer) code(c *coder) {
	c.count(&a.Total)
	c.flag(&a.Partial)
	list(c, &a.Documents, codeDocument)
	blob(c, &a.data)
	list(c, &a.tags, blob)
	list(c, &a.steps, func(c *coder, s *Step) {
		blob(c, &s.Type)
		integer(c, &s.Time, math.MaxInt64)
		c.count(&s.Results)
	})
}

func codeDocument(c *coder, document **Document) {
	if c.reading {
		*document = &Document{}
	}
	d := *document
	blob(c, &d.Key)
	integer(c, &d.Slot, slots.Count-1)
	c.bits(&d.Digest)
	c.float(&d.Score)
	integer(c, &d.SortKey.Kind, index.String)
	switch d.SortKey.Kind {
	case index.Number:
		c.float(&d.SortKey.Number)
	case index.String:
		blob(c, &d.SortKey.Text)
	}
	list(c, &d.Distances, (*coder).float)
	integer(c, &d.state, gone)
	switch {
	case d.state == matched || d.state == gone:
	case c.reading:
		row, rest, err := aggregate.ReadRow(c.Rest)
		d.Values = row.Values
		c.Rest = rest
		c.check(err == nil)
	default:
		c.Rest = aggregate.AppendRow(c.Rest, aggregate.Row{Values: d.Values})
	}
}
