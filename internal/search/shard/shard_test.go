package shard

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/cursor"
	"clusternode/internal/search/indexer"
	"clusternode/internal/search/plan"
	"clusternode/internal/search/request"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/settings"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/slots"
)

// fixture is a Round whose shards are databases. They have the hashes k0 to k8 in turn.
type fixture struct {
	t       testing.TB
	ks      *keyspace.Keyspace
	writer  *keyspace.Executor
	indexer *indexer.Indexer
	def     *schema.Definition
	shards  int

	phases             []phase
	questions, answers [][]byte
	beforeLoad         func()
}

func newFixture(t testing.TB, shards int) *fixture {
	ks, err := keyspace.New(keyspace.Options{})
	require.NoError(t, err)
	f := &fixture{t: t, ks: ks, writer: ks.NewExecutor("test"), shards: shards}
	f.indexer = indexer.New(indexer.Options{KS: ks, Settings: settings.New(config.New())})
	t.Cleanup(func() {
		f.indexer.Close()
		ks.Close()
	})
	f.def, err = schema.Parse("i", strings.Fields("PREFIX 1 k SCHEMA t TEXT n NUMERIC t AS g TAG n AS v VECTOR HNSW 6 TYPE UINT8 DIM 1 DISTANCE_METRIC L2"))
	require.NoError(t, err)
	for db := range shards {
		require.NoError(t, f.indexer.Set(db, f.def))
	}
	for i := range 9 {
		f.write(i, "yes", i)
	}
	return f
}

func (f *fixture) write(i int, text string, n int) {
	key := fmt.Append(nil, "k", i)
	slot, hash := slots.Of(key), f.ks.Hash(key)
	encoding, _ := object.EmptyHash(nil, false)
	value, _ := object.PackHash(nil, bytes.Fields(fmt.Appendf(nil, "t %s n %d", text, n)))
	f.writer.Enter()
	defer f.writer.Leave()
	f.writer.LockSlots([]slots.Slot{slot})
	defer f.ks.Unlock(slot)
	part := f.ks.Part(i%f.shards, slot)
	_, err := part.Put(hash, key, keyspace.TypeHash, encoding, value, 0, false, 0)
	require.NoError(f.t, err)
	part.Report(hash, key, keyspace.Unit{})
}

func (f *fixture) open(db int) *indexer.Reader {
	reader, err := f.indexer.Open(context.Background(), indexer.Scope{DB: db}, "i")
	if err != nil {
		panic(err)
	}
	return reader
}

func (f *fixture) answer(ctx context.Context, db int, q *Question) ([]byte, error) {
	reader := f.open(db)
	defer reader.Close()
	q.Command.MaxBytes = 1 << 20
	return q.Answer(ctx, reader)
}

func (f *fixture) Shards() int                  { return f.shards }
func (f *fixture) Has(int, slots.Slot) bool     { return true }
func (f *fixture) AdmitAnswers(func(int) error) {}

func (f *fixture) All(service string, payload []byte) ([][]byte, error) {
	return f.Each(service, slices.Repeat([][]byte{payload}, f.shards))
}

func (f *fixture) Each(_ string, payloads [][]byte) (answers [][]byte, err error) {
	answers = make([][]byte, f.shards)
	for db, payload := range payloads {
		if payload == nil {
			continue
		}
		var q Question
		require.NoError(f.t, Decode(payload, &q))
		if q.phase == phaseLoad && f.beforeLoad != nil {
			f.beforeLoad()
		}
		if answers[db], err = f.answer(f.t.Context(), db, &q); err != nil {
			return nil, err
		}
		f.phases = slices.Compact(append(f.phases, q.phase))
		f.questions = append(f.questions, payload)
		f.answers = append(f.answers, answers[db])
	}
	return answers, nil
}

func commandOf(kind request.Kind, line string) plan.Command {
	return plan.Command{Kind: kind, Args: bytes.Split([]byte(line), []byte(",")), Dialect: 2, Scorer: "BM25STD", MaxResults: 100, MaxBytes: 1 << 20}
}

func (f *fixture) plan(kind request.Kind, line string) *plan.Plan {
	p, err := plan.New(commandOf(kind, line), f.def)
	require.NoError(f.t, err)
	return p
}

func (f *fixture) group(kind request.Kind, line string) *Group {
	return NewGroup(f.plan(kind, line), 0, f, Options{Profile: true})
}

// page prints each key with its first value.
func (f *fixture) page(e Evaluator) string {
	page, err := e.Select(f.t.Context(), plan.Main)
	require.NoError(f.t, err)
	var words []string
	for _, d := range page.Documents {
		words = append(words, d.Key+"="+d.Values[0].Str)
	}
	return strings.Join(words, " ")
}

func TestKeysThatChangeBeforeTheyAreLoaded(t *testing.T) {
	change := func(f *fixture) {
		f.write(0, "never", 0)
		f.write(1, "yes", 9)
		f.write(2, "yes", 10) // cannot be indexed as a vector
		f.write(4, "yes.yesterday", 1)
	}
	for line, want := range map[string]string{
		"yes,SORTBY,n,LIMIT,0,3":           "k4=1 k3=3 k5=5",
		"yes,SORTBY,t,LIMIT,0,3":           "k1=9 k3=3 k5=5",
		"yes=>[KNN 3 @v $q]":               "k4=1 k3=3 k5=5",
		"ye*,SORTBY,n,WITHSCORES":          "k4=1 k3=3 k5=5 k6=6 k7=7 k8=8 k1=9",
		"yes ~yesterday @n:[0 5]":          "k4=1 k3=3 k5=5",
		"@v:[VECTOR_RANGE 9 $q] -@t:never": "k3=3",
	} {
		line += ",RETURN,1,n,PARAMS,2,q,0"
		f := newFixture(t, 1)
		reader := f.open(0)
		change(f)
		local, err := NewLocal(f.plan(request.KindSearch, line), reader, Options{})
		require.NoError(t, err)
		require.Equal(t, want, f.page(local), line)
		reader.Close()

		f = newFixture(t, 3)
		f.beforeLoad = func() { change(f) }
		require.Equal(t, want, f.page(f.group(request.KindSearch, line)), line)
	}
}

func TestKeysThatAlwaysChangeAreReturned(t *testing.T) {
	f := newFixture(t, 3)
	f.beforeLoad = func() {
		for i := range 9 {
			f.write(i, fmt.Sprint("yes.", 1000+len(f.questions)), i)
		}
	}
	require.Len(t, strings.Fields(f.page(f.group(request.KindSearch, "yes,SORTBY,t,RETURN,1,n,LIMIT,0,4"))), 4)
}

func TestPhases(t *testing.T) {
	one, three := newFixture(t, 1), newFixture(t, 3)
	for _, c := range []struct {
		f    *fixture
		line string
		want []phase
	}{
		{one, "yes", []phase{phaseSelect}},
		{three, "yes", []phase{phaseStatistics, phaseMatch, phaseLoad}},
		{three, "yes,SORTBY,n,NOCONTENT", []phase{phaseMatch}},
		{three, "yes,LIMIT,0,0", []phase{phaseMatch}},
	} {
		c.f.phases = nil
		page, err := c.f.group(request.KindSearch, c.line).Select(t.Context(), plan.Main)
		require.NoError(t, err)
		require.Equal(t, 9, page.Total)
		require.Equal(t, c.want, c.f.phases, c.line)
	}
}

func TestRefusedQuestions(t *testing.T) {
	require.ErrorContains(t, Decode([]byte{formatVersion + 1}, &Question{}), "Finish the upgrade")
	outsidePrefix := []*Document{{Hit: numberedHit(1, 1)}}
	_, err := newFixture(t, 1).answer(t.Context(), 0, &Question{Command: commandOf(request.KindSearch, "*"), phase: phaseLoad, documents: outsidePrefix})
	require.ErrorIs(t, err, errMalformed)
}

var seeds = []string{
	request.KindSearch:    "ye*=>[KNN 3 @v $q],SORTBY,t,WITHSCORES,EXPLAINSCORE,HIGHLIGHT,SUMMARIZE,FILTER,n,0,5,PARAMS,2,q,0",
	request.KindAggregate: "yes,ADDSCORES,LOAD,*,APPLY,@n*2,AS,m,GROUPBY,1,@g,REDUCE,SUM,1,@m",
	request.KindHybrid:    "SEARCH,yes,VSIM,@v,$q,RANGE,2,RADIUS,4,FILTER,@g:{yes},LOAD,1,@t,PARAMS,2,q,0",
}

// recorded returns a fixture that has exchanged messages of all kinds.
func recorded(t testing.TB) *fixture {
	f := newFixture(t, 2)
	f.page(f.group(request.KindSearch, seeds[request.KindSearch]))
	_, _, err := f.group(request.KindAggregate, seeds[request.KindAggregate]).Aggregate(t.Context(), 0)
	require.NoError(t, err)
	_, err = f.group(request.KindTagValues, "g").TagValues(t.Context())
	require.NoError(t, err)
	return f
}

func FuzzCommand(f *testing.F) {
	shards := newFixture(f, 1)
	for kind, line := range seeds {
		f.Add(uint8(kind), line)
	}
	f.Fuzz(func(t *testing.T, kind uint8, line string) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for _, q := range []Question{{phase: phaseSelect}, {phase: phaseSelect, selection: 1}, {phase: phaseAggregate}} {
			q.Command = commandOf(request.Kind(kind%3), line)
			if data, err := shards.answer(ctx, 0, &q); err == nil {
				require.NoError(t, Decode(data, &answer{}))
			}
		}
	})
}

func FuzzQuestion(f *testing.F) {
	shards := recorded(f)
	for _, data := range shards.questions {
		f.Add(data)
	}
	f.Add(Encode(&CursorQuestion{Cursor: request.Cursor{Index: "i", ID: 1}, Loads: true, Progress: &cursor.Progress{Added: [][]byte{{1}}}}))
	ordered := commandOf(request.KindAggregate, "*,LOAD,*,FILTER,@n>1")
	ordered.Ordering = &aggregate.Window{Count: 2, Continues: true, After: "k1"}
	f.Add(Encode(&Question{phase: phaseAggregate, Command: ordered}))
	f.Add(Encode(&Deferred{Command: ordered, After: "k1"}))
	p := shards.plan(request.KindAggregate, "*,LOAD,*")
	f.Fuzz(func(t *testing.T, data []byte) {
		_ = Decode(data, &CursorQuestion{})
		_ = Decode(data, &Deferred{})
		_, _ = LoadReferences(t.Context(), NewGroup(p, 0, cannedRound{}, Options{}), p, [][]byte{data})
		if q := new(Question); Decode(data, q) == nil {
			_, _ = shards.answer(t.Context(), 0, q)
		}
	})
}

// cannedRound has two shards, which give the same answers.
type cannedRound struct{ match, load []byte }

func (cannedRound) Has(int, slots.Slot) bool                  { return true }
func (cannedRound) AdmitAnswers(func(int) error)              {}
func (cannedRound) Shards() int                               { return 2 }
func (r cannedRound) All(string, []byte) ([][]byte, error)    { return [][]byte{r.match, r.match}, nil }
func (r cannedRound) Each(string, [][]byte) ([][]byte, error) { return [][]byte{r.load, r.load}, nil }

func FuzzAnswer(f *testing.F) {
	shards := recorded(f)
	for i, data := range shards.answers[2:] {
		f.Add(shards.answers[i], data)
	}
	p := shards.plan(request.KindSearch, "*=>[KNN 3 @v $q],SORTBY,t,WITHPAYLOADS,PARAMS,2,q,0")
	f.Fuzz(func(t *testing.T, match, load []byte) {
		_ = Decode(match, &CursorAnswer{})
		page, _ := NewGroup(p, 0, cannedRound{match, load}, Options{}).Select(t.Context(), plan.Main)
		for _, d := range page.Documents {
			require.Len(t, d.Values, len(p.Columns))
		}
	})
}
