//go:build browser

package browser

import (
	"crypto/sha1"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"clusternode/internal/overview"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"

	"github.com/stretchr/testify/require"
)

const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; " +
	"form-action 'none'; base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// mock serves the page and a given state to an anonymous viewer, below a path prefix as a reverse proxy would.
type mock struct {
	url string

	mu        sync.Mutex
	state     overview.State
	version   int
	outage    outage
	unchanged int // replies with status 304
	slotReads int
	polls     int
}

type outage int

const (
	noOutage outage = iota
	hanging
	badGateway
	loginRequired
)

func startMock(t *testing.T, state overview.State) *mock {
	root, err := testserver.ModuleRoot()
	require.NoError(t, err)
	assets := filepath.Join(root, "internal/observe/web/assets")
	m := &mock{state: state}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /prefix/{$}", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", policy)
		http.ServeFile(w, r, filepath.Join(assets, "index.html"))
	})
	mux.Handle("GET /prefix/assets/", http.StripPrefix("/prefix/assets/", http.FileServer(http.Dir(assets))))
	mux.HandleFunc("GET /prefix/api/v1/{resource}", m.serveAPI)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	m.url = server.URL + "/prefix/"
	return m
}

// with runs f while no request is being served.
func (m *mock) with(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

func (m *mock) read(counter *int) (n int) {
	m.with(func() { n = *counter })
	return n
}

func (m *mock) change(f func(*overview.State)) {
	m.with(func() {
		f(&m.state)
		m.version++
	})
}

func (m *mock) serveAPI(w http.ResponseWriter, r *http.Request) {
	var current outage
	m.with(func() { current = m.outage })
	switch current {
	case hanging:
		<-r.Context().Done()
	case badGateway:
		http.Error(w, "<h1>Bad Gateway</h1>", http.StatusBadGateway)
	case loginRequired:
		http.Error(w, `{"error": "a login is required"}`, http.StatusUnauthorized)
	default:
		m.with(func() { m.reply(w, r) })
	}
}

func (m *mock) reply(w http.ResponseWriter, r *http.Request) {
	var body any
	switch r.PathValue("resource") {
	case "session":
		body = map[string]any{"user": "default", "anonymous": true}
	case "slots":
		m.slotReads++
		body = slotValues(overview.SlotMetric(r.FormValue("metric")), m.slotReads > 1)
	case "state":
		m.polls++
		etag := fmt.Sprintf(`"%d"`, m.version)
		if r.Header.Get("If-None-Match") == etag {
			m.unchanged++
			w.WriteHeader(http.StatusNotModified)
			return
		}
		w.Header().Set("ETag", etag)
		body = m.state
	}
	_ = json.NewEncoder(w).Encode(body) // The tab may have been closed.
}

// slotValues has its highest value in slot 4242, and none for the last 256 slots.
func slotValues(metric overview.SlotMetric, ready bool) overview.SlotValues {
	reply := overview.SlotValues{Metric: metric, Values: []float64{}, Estimated: ready && metric != overview.SlotKeys}
	if !ready {
		return reply
	}
	for slot := range slots.Count {
		reply.Values = append(reply.Values, math.Round(math.Pow(float64(sha1.Sum(fmt.Append(nil, slot))[0])/255, 6)*400)+20)
		if slot >= slots.Count-256 {
			reply.Values[slot] = -1
		}
	}
	reply.Values[4242] = 900
	return reply
}

// healthyState generates a cluster in which each primary is followed by its one replica.
func healthyState(shards int) overview.State {
	now := time.Now().UnixMilli()
	s := overview.State{
		Time: now, Interval: 1000,
		Health: overview.Health{Status: overview.Healthy, Text: "All slots are served.", CoveredSlots: slots.Count},
		Voters: overview.Voters{State: "off", IDs: []string{}, Text: []string{}}, Critical: []overview.Critical{},
		Autopilot: overview.Autopilot{State: "off", Text: []string{}},
		Problems:  []overview.Problem{}, Notes: []string{}, Migrations: []overview.Migration{}, SlowLog: []overview.SlowEntry{}, Events: []overview.Event{},
	}
	for i := range 2 * shards {
		shard := i / 2
		node := overview.Node{
			ID: fmt.Sprintf("%x", sha1.Sum(fmt.Append(nil, i))), Address: fmt.Sprintf("10.0.%d.%d:6379", i%2, shard+1), Zone: fmt.Sprintf("zone-%c", 'a'+i%3),
			Role: "primary", Slots: [][2]int{{shard * slots.Count / shards, (shard+1)*slots.Count/shards - 1}}, State: overview.NodeOK, LastReply: now,
			Metrics: &overview.Metrics{Version: "7.2.0", Uptime: 400_000, Keys: int64(1_200_000 + 3571*shard), Memory: int64(700+shard) << 20,
				MaxMemory: 2 << 30, Clients: int64(40 + i%7), Commands: float64(21_000 + 137*i)},
			Durability: &overview.Durability{Mode: "sync", InSync: true, InSyncReplicas: 1},
		}
		if i%2 == 1 {
			node.Role, node.Primary, node.Slots = "replica", s.Nodes[i-1].ID, [][2]int{}
			node.Replication = &overview.Replication{LinkUp: true, LagBytes: new(int64(512 * i))}
		}
		s.Nodes = append(s.Nodes, node)
	}
	s.Self = s.Nodes[0].ID
	for i := range 300 {
		wave := math.Sin(float64(i)/20) + math.Sin(float64(i)/3)/4
		s.History = append(s.History, overview.Sample{Time: now - int64(299-i)*1000, Commands: new(64_000 + 9000*wave), ReplicaCommands: new(21_000 + 2000*wave),
			Latency: new(3 + wave/3), Memory: new(int64(2000+i) << 20), HitRate: new(0.93 + wave/50)})
	}
	return s
}

// failShard makes a shard's primary fail, with the problem and the event that go with it.
func failShard(s *overview.State, shard int) {
	node := &s.Nodes[2*shard]
	node.State, node.Failed, node.LastReply, node.Error = overview.NodeStale, true, s.Time-42_000, "dial tcp "+node.Address+": connection refused"
	s.Nodes[2*shard+1].Replication = &overview.Replication{}
	s.Health = overview.Health{Status: overview.Down, Text: "Some slots are not served.", CoveredSlots: s.Health.CoveredSlots - (node.Slots[0][1] - node.Slots[0][0] + 1)}
	s.Problems = append(s.Problems, overview.Problem{Kind: "unreachable", Text: "Node " + node.Address + " is unreachable.",
		Commands: []string{"clusternode cluster del-node " + s.Nodes[0].Address + " " + node.ID}})
	s.Events = append([]overview.Event{{Time: s.Time - 30_000, Kind: overview.EventFailure, Node: node.ID,
		Text: "Primary " + node.Address + " failed.", Cause: "A majority of the primaries had no reply from it for 15 s."}}, s.Events...)
}
