package request

import (
	"bytes"
	"testing"
)

func FuzzParse(f *testing.F) {
	for _, line := range []string{
		"q RETURN 3 a AS b SORTBY a DESC WITHCOUNT LIMIT 1 2 PARAMS 2 a b DIALECT 2 TIMEOUT 5 SLOP 1 INKEYS 1 k INFIELDS 1 f",
		"q FILTER n 1 2 GEOFILTER g 1 2 3 km SUMMARIZE FIELDS 1 a FRAGS 1 LEN 2 SEPARATOR x HIGHLIGHT TAGS a b",
		"q ADDSCORES LOAD * GROUPBY 1 @a REDUCE COUNT 0 WITHCURSOR COUNT 1 MAXIDLE 2",
		"SEARCH q SCORER BM25 VSIM @v $v KNN 2 K 3 FILTER 3 q POLICY ADHOC COMBINE RRF 2 WINDOW 3 LOAD 1 a",
		"SEARCH q VSIM @v $v RANGE 4 RADIUS 1 EPSILON 1 COMBINE LINEAR 4 ALPHA 1 BETA 2 YIELD_SCORE_AS s",
		"SEARCH LIMITED QUERY q",
		"READ i 1 COUNT 2",
	} {
		f.Add([]byte(line))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		args := bytes.Split(line, []byte(" "))
		if r, err := ParseSearch(args); err == nil && (r.Offset < 0 || r.Offset+r.Count < r.Offset || r.Dialect > MaxDialect) {
			t.Errorf("accepted %+v", r)
		}
		if r, err := ParseAggregate(args); err == nil && r.Timeout != nil && *r.Timeout < 0 {
			t.Errorf("accepted %+v", r)
		}
		if r, err := ParseHybrid(args); err == nil && (r.Combine.Window < 1 || r.Similarity.Radius < 0) {
			t.Errorf("accepted %+v", r)
		}
		if r, err := ParseCursor(args); err == nil && r.Count < 0 {
			t.Errorf("accepted %+v", r)
		}
		if r, err := ParseProfile(args); err == nil && len(r.Args) > len(args)-2 {
			t.Errorf("accepted %+v", r)
		}
	})
}
