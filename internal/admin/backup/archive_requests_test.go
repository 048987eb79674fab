package backup

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"iter"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"sort"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

const (
	weekShards   = 10
	weekSegments = 600_000 // one per second
	daySegments  = 86_400
)

// week is a store that generates the listing of a busy cluster, and counts requests as S3 does. It deletes nothing.
type week struct {
	store.Streaming
	now      time.Time
	shards   []*weekShard
	requests atomic.Int64
	deleted  map[string]int64 // the highest offset of each shard
}

type weekShard struct {
	format.Layout
	segments int
	swing    float64 // of the write rate during a day
	flush    int     // the segment with a FLUSHALL, or 0
	head     []store.Object
	content  map[string][]byte
}

// newWeek spreads the daily bases of the shards evenly over the day. The retention has last run 6 hours ago.
func newWeek(swing float64) *week {
	w := &week{now: time.Now().Truncate(time.Second), deleted: map[string]int64{}}
	for i := range weekShards {
		s := &weekShard{swing: swing, content: map[string][]byte{}}
		s.segments = weekSegments + daySegments/4 + (2*i+1)*daySegments/(2*weekShards)
		id := fmt.Sprintf("%016x", i)
		s.Folder = format.Folder{Lineage: strings.Repeat("a", format.IDLen), Shard: id, Branch: id}
		s.Began = w.now.UnixMilli() - int64(s.segments)*1000
		s.Time = s.Began
		s.Slots.AddRange(slots.Range{First: slots.Slot(i * slots.Count / weekShards), Last: slots.Slot((i+1)*slots.Count/weekShards - 1)})
		add := func(n format.Name, segment int, m format.Manifest) {
			s.head = append(s.head, store.Object{Name: n.String(), Modified: time.UnixMilli(s.name(segment).End)})
			if m != nil {
				s.content[n.String()] = format.EncodeManifest(n, m)
			}
		}
		for at := 0; at < s.segments; at += daySegments {
			const parts = 25
			base := format.Name{Folder: s.Folder, Kind: format.BaseManifest, ID: id, Offset: s.offset(at)}
			add(base, at, &format.Base{Size: parts * format.PartSize})
			for part := range int64(parts) {
				add(base.Part(part), at, nil)
			}
		}
		add(s.Name(), 0, &s.Layout)
		w.shards = append(w.shards, s)
	}
	return w
}

func (s *weekShard) offset(i int) int64 {
	const radians = 2 * math.Pi / daySegments
	return int64(5000 * (float64(i) + s.swing*math.Sin(float64(i)*radians)/radians))
}

func (s *weekShard) name(i int) format.Name {
	hint := format.NoFlush
	if i == s.flush {
		hint = 0
	}
	start := s.Began + int64(i)*1000
	return format.Name{Folder: s.Folder, Kind: format.Segment, ID: format.SegmentID(s.Shard, hint),
		Offset: s.offset(i), To: s.offset(i + 1), Start: start, End: start + 1000}
}

func (s *weekShard) object(i int) store.Object {
	if i < len(s.head) {
		return s.head[i]
	}
	n := s.name(i - len(s.head))
	return store.Object{Name: n.String(), Modified: time.UnixMilli(n.End)}
}

func (s *weekShard) addFlush(t *testing.T, secondsAgo int) {
	s.flush = s.segments - secondsAgo
	n := s.name(s.flush)
	const command = "*2\r\n$8\r\nFLUSHALL\r\n$%d\r\n%s\r\n"
	padding := int(n.To-n.Offset) - len(command) // the length has four digits
	var b format.Builder
	b.Add(fmt.Appendf(nil, command, padding, make([]byte, padding)), format.Snappy)
	object, err := b.Finish(n.String(), nil, nil)
	require.NoError(t, err)
	s.content[n.String()] = object
}

func (w *week) List(_ context.Context, prefix, after string) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		w.requests.Add(1)
		listed := 0
		for _, s := range w.shards {
			total := len(s.head) + s.segments
			for i := sort.Search(total, func(i int) bool { return s.object(i).Name > max(after, prefix) }); i < total; i++ {
				o := s.object(i)
				if !strings.HasPrefix(o.Name, prefix) {
					return
				}
				if listed > 0 && listed%1000 == 0 {
					w.requests.Add(1)
				}
				listed++
				if !yield(o, nil) {
					return
				}
			}
		}
	}
}

func (w *week) Folders(_ context.Context, prefix string) (folders []string, _ error) {
	w.requests.Add(1)
	for _, s := range w.shards {
		if rest, ok := strings.CutPrefix(s.Prefix(), prefix); ok {
			folders = append(folders, rest[:format.IDLen])
		}
	}
	return slices.Compact(folders), nil
}

func (w *week) Get(_ context.Context, name string, _ int64) ([]byte, error) {
	w.requests.Add(1)
	for _, s := range w.shards {
		if object, ok := s.content[name]; ok {
			return object, nil
		}
	}
	return nil, fs.ErrNotExist
}

func (w *week) Delete(_ context.Context, names ...string) error {
	w.requests.Add(int64(len(names)+999) / 1000)
	if len(names) > 0 {
		n, _ := format.ParseName(slices.Max(names))
		w.deleted[n.Shard] = max(w.deleted[n.Shard], n.To)
	}
	return nil
}

func TestRequestsOfFlushes(t *testing.T) {
	testrun.Tier2(t)
	for _, swing := range []float64{0, 0.5} {
		w := newWeek(swing)
		for _, s := range w.shards {
			s.addFlush(t, 3000)
		}
		a := &Archive{Store: w, Step: func(string) (func(int64, int64), func()) { return func(int64, int64) {}, func() {} }}
		a.Warn = func(text string) { t.Log(text) }
		found, err := a.Flushes(t.Context(), w.now.Add(-time.Hour))
		require.NoError(t, err)
		require.Len(t, found, weekShards)
		t.Logf("%d requests with a daily swing of %.0f%%", w.requests.Load(), 100*swing)
		require.LessOrEqual(t, w.requests.Load(), int64(100))
	}
}

// The S3 store starts a listing a little before the name that it is given, which the generated week does not imitate.
func TestFlushesSkipsLargeBasesInS3(t *testing.T) {
	testrun.Tier2(t)
	const parts = 10_000
	w := newWeek(0)
	w.shards = w.shards[:1]
	s := w.shards[0]
	base, _ := format.ParseName(s.head[0].Name)
	s.head = []store.Object{s.head[0], s.head[len(s.head)-1]}
	for part := range int64(parts) {
		s.head = slices.Insert(s.head, len(s.head)-1, store.Object{Name: base.Part(part).String()})
	}
	var listedParts atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if !r.URL.Query().Has("list-type") {
			http.ServeContent(out, r, "", w.now, bytes.NewReader(s.content[s.Name().String()]))
			return
		}
		fmt.Fprint(out, "<ListBucketResult>")
		defer fmt.Fprint(out, "</ListBucketResult>")
		if prefix := r.FormValue("prefix"); r.FormValue("delimiter") != "" {
			fmt.Fprintf(out, "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>", s.Prefix()[:len(prefix)+format.IDLen+1])
			return
		}
		listed := 0
		for o := range w.List(r.Context(), r.FormValue("prefix"), r.FormValue("start-after")) {
			fmt.Fprintf(out, "<Contents><Key>%s</Key></Contents>", o.Name)
			if strings.HasPrefix(o.Name, s.BasePrefix()) {
				listedParts.Add(1)
			}
			listed++
			if listed == 1000 {
				return
			}
		}
	}))
	defer server.Close()
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	bucket, err := store.Open(store.Location{URL: "s3://bucket", Endpoint: server.URL, Region: "here"})
	require.NoError(t, err)
	defer bucket.Close()

	since := w.now.Add(-time.Minute)
	c, err := catalog.LoadStreams(t.Context(), bucket, "", since)
	require.NoError(t, err)
	periods := c.Lineages[0].Periods(&s.Slots.Set)
	require.Len(t, periods, 1)
	require.False(t, periods[0].From.After(since))
	require.Equal(t, w.now.UnixMilli(), periods[0].To.UnixMilli())
	require.EqualValues(t, 1000, listedParts.Load(), "only the first page has parts")
}

// The shards are at evenly spread times of their daily cycle, so one round stands for the average one.
func TestRequestsOfUpkeep(t *testing.T) {
	testrun.Tier3(t)
	testrun.SkipRace(t)
	w := newWeek(0.5)
	for _, s := range w.shards {
		audit, err := catalog.AuditBranch(t.Context(), w, s.Branch, s.offset(s.segments), false)
		require.NoError(t, err)
		require.Equal(t, catalog.Audit{Described: true, Restorable: true}, audit)
	}
	audits := w.requests.Swap(0)
	deleted, err := catalog.ApplyRetention(t.Context(), w, w.shards[0].Branch, w.now.Add(time.Second), (weekSegments-1)*time.Second)
	require.NoError(t, err)
	require.GreaterOrEqual(t, deleted, weekShards*daySegments/4, "the retention keeps up with the uploads")
	for _, s := range w.shards {
		base := (s.segments - weekSegments) / daySegments * daySegments
		require.LessOrEqual(t, w.deleted[s.Shard], s.offset(base))
	}
	// Package machine has the schedule. A shard with one replica makes these requests in a day.
	const probes, takingTurns = 2 * (4 + 24), 20
	percent := 100 * float64(7*(24*audits+4*w.requests.Load()+weekShards*(probes+takingTurns))) / (weekShards * weekSegments)
	t.Logf("%d requests for the audits and %d for the retention: %.2f%% of the uploads", audits, w.requests.Load(), percent)
	require.LessOrEqual(t, percent, 2.0)
}

func TestRequestsOfAPlan(t *testing.T) {
	testrun.Tier2(t)
	w := newWeek(0.5)
	const age = 3 * daySegments
	s, at := w.shards[0], w.now.Add(-age*time.Second)
	s.addFlush(t, age) // the plan reads the marks of this segment
	c, err := catalog.Load(t.Context(), w, catalog.Options{Outline: true, At: at})
	require.NoError(t, err)
	plan, err := c.Lineages[0].Plan(t.Context(), catalog.Request{At: at, Slots: &s.Slots.Set})
	require.NoError(t, err)
	segments := len(plan.Sources[0].Stream)
	require.Equal(t, s.segments%daySegments, segments)
	t.Logf("%d requests for a point with %d segments", w.requests.Load(), segments)
	require.LessOrEqual(t, int(w.requests.Load()), segments/1000+25*weekShards)
}
