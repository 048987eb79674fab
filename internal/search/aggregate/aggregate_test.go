package aggregate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/search/expr"
	"clusternode/internal/search/schema"
)

const documents = 100

func planOf(pipeline string) (*Plan, error) {
	var steps Steps
	for args := bytes.Fields([]byte(pipeline)); len(args) > 0; {
		used, err := steps.Parse(args)
		if used == 0 {
			return nil, errors.Join(err, errors.New("not a step"))
		}
		args = args[used:]
	}
	def := &schema.Definition{Fields: []schema.Field{{Name: "n"}, {Name: "parity"}, {Name: "rare"}}}
	return steps.Plan(Options{Def: def, MaxRows: 50, MaxBytes: 100_000})
}

// document has n = i, and rare = i only for 3 and 4.
func document(p *Plan, i int) Row {
	row := Row{Key: fmt.Sprint("k", i)}
	values := map[string]expr.Value{"__key": expr.Str(row.Key), "n": expr.Num(float64(i)), "parity": expr.Str([]string{"even", "odd"}[i%2])}
	values[""] = expr.List([]expr.Value{expr.Str("n"), values["n"], expr.Str("parity"), values["parity"]})
	if i == 3 || i == 4 {
		values["rare"] = values["n"]
	}
	for _, in := range p.Inputs() {
		row.Values = append(row.Values, values[in.Name])
	}
	return row
}

func partsOf(p *Plan, shards int) (parts [][]byte, err error) {
	order := rand.New(rand.NewPCG(1, uint64(shards))).Perm(documents)
	for shard := range shards {
		partial := p.Shard()
		for i := shard; i < documents && err == nil; i += shards {
			if row := document(p, order[i]); !partial.Skip(row.Key) {
				err = partial.Add(context.Background(), row)
			}
		}
		parts = append(parts, partial.Encode())
	}
	return parts, err
}

func run(pipeline string, shards int) (string, error) {
	p, err := planOf(pipeline)
	if err != nil {
		return "", err
	}
	parts, err := partsOf(p, shards)
	if err != nil {
		return "", err
	}
	result, err := p.Merge(context.Background(), parts)
	if err != nil {
		return "", err
	}
	return show(p, result), nil
}

func show(p *Plan, result *Result) string {
	out := fmt.Sprint(result.Total)
	for _, row := range result.Rows {
		out += ";"
		for _, property := range p.Output(row) {
			out += " " + property.Name + "=" + property.Value.Text()
			for _, element := range property.Value.List {
				out += "<" + element.Text() + ">"
			}
		}
	}
	return out
}

var pipelines = [][2]string{
	{"LOAD 4 @__key AS k rare LIMIT 4 2", "100; k=k4 rare=4; k=k5"},
	{"LIMIT 0 0", "100"},
	{"LOAD * APPLY @n+1 AS n LIMIT 10 1", "100; n=11 parity=even"},
	{"SORTBY 1 @n", "100; n=0; n=1; n=2; n=3; n=4; n=5; n=6; n=7; n=8; n=9"},
	{"SORTBY 3 @rare @n DESC MAX 3", "100; rare=3 n=3; rare=4 n=4; n=99"},
	{"LIMIT 1 1 SORTBY 2 @n DESC", "100; n=98"},
	{"SORTBY 2 @n DESC LIMIT 0 2 SORTBY 1 @n", "100; n=98; n=99"},
	{"SORTBY 2 @n DESC FILTER @n<20 LIMIT 0 1", "20; n=19"},
	{"SORTBY 2 @n DESC GROUPBY 0 REDUCE FIRST_VALUE 1 n AS f REDUCE COUNT 0", "1; f=99 __generated_aliascount=100"},
	{"GROUPBY 1 @parity REDUCE SUM 1 @n AS s REDUCE AVG 1 @rare AS a APPLY @s/@a AS q FILTER @a>3", "1; parity=even s=2450 a=4 q=612.5"},
	{"GROUPBY 1 @rare REDUCE MIN 1 n AS l REDUCE MAX 1 n AS h", "3; rare=3 l=3 h=3; rare=4 l=4 h=4; rare= l=0 h=99"},
	{"GROUPBY 0 REDUCE STDDEV 1 n AS d REDUCE QUANTILE 2 n 0.5 AS q", "1; d=29.0114919759 q=49"},
	{"GROUPBY 0 REDUCE COUNT_DISTINCT 1 rare AS d REDUCE COUNT_DISTINCTISH 1 parity AS e REDUCE TOLIST 1 parity AS l", "1; d=2 e=2 l=<even><odd>"},
	{"GROUPBY 0 REDUCE FIRST_VALUE 4 n BY parity DESC AS f", "1; f=1"},
	{"GROUPBY 1 @parity REDUCE RANDOM_SAMPLE 2 parity 2 AS r LIMIT 1 1", "2; parity=odd r=<odd><odd>"},
	{"APPLY split(format('all,%s',@parity)) AS t GROUPBY 1 @t REDUCE COUNT 0 AS c", "3; t=all c=100; t=even c=50; t=odd c=50"},
	{"APPLY case(@n<2,(@n-0.5)*1e18,1) AS x GROUPBY 0 REDUCE SUM 1 x AS s", "1; s=98"},
}

func TestResultsDoNotDependOnShards(t *testing.T) {
	for _, c := range pipelines {
		for _, shards := range []int{1, 3, 200} {
			got, err := run(c[0], shards)
			require.NoError(t, err, c[0])
			assert.Equal(t, c[1], got, "%s on %d shards", c[0], shards)
		}
	}
}

func TestRunKeepsOrder(t *testing.T) {
	p, err := planOf("LOAD 1 n LIMIT 0 2")
	require.NoError(t, err)
	result, err := p.Run(t.Context(), []Row{document(p, 7), document(p, 9), document(p, 1)})
	require.NoError(t, err)
	assert.Equal(t, "3; n=7; n=9", show(p, result))
}

func TestErrors(t *testing.T) {
	for pipeline, want := range map[string]string{
		"LOAD 3 n":                        "Bad arguments for LOAD",
		"LIMIT -1 1":                      "`-1` is not an integer",
		"SORTBY 1 @x":                     "Property `x` not loaded nor in schema",
		"GROUPBY 0 FILTER @n":             "Property `n` not loaded nor in pipeline",
		"GROUPBY 0 LOAD 1 n":              "cannot follow GROUPBY",
		"GROUPBY 0 REDUCE MODE 1 n":       "`MODE` is not supported",
		"GROUPBY 0 REDUCE QUANTILE 2 n 2": "between 0 and 1",
		"LOAD 1 n":                        "more than 50 rows",

		strings.Repeat("APPLY format('%s%s',@n,@n) AS n ", 40): "bytes of memory",
	} {
		_, err := run(pipeline, 2)
		assert.ErrorContains(t, err, want, pipeline)
	}
}

func FuzzMerge(f *testing.F) {
	for _, c := range pipelines {
		p, err := planOf(c[0])
		require.NoError(f, err)
		parts, err := partsOf(p, 20)
		require.NoError(f, err)
		f.Add(c[0], parts[0])
	}
	f.Fuzz(func(t *testing.T, pipeline string, part []byte) {
		p, err := planOf(pipeline)
		if err != nil {
			return
		}
		parts, _ := partsOf(p, 1)
		if result, err := p.Merge(t.Context(), append(parts, part)); err == nil {
			require.LessOrEqual(t, len(result.Rows), 50, show(p, result))
		}
	})
}

// A single row with long values or many groups can take minutes.
func TestCancelWithinRow(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, pipeline := range []string{"APPLY upper(@parity) AS p", "FILTER @parity<@n", "GROUPBY 1 @parity"} {
		p, err := planOf(pipeline)
		require.NoError(t, err)
		assert.Equal(t, context.Canceled, p.Shard().Add(ctx, document(p, 1)), pipeline)
	}
}
