//go:build browser

package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"clusternode/internal/overview"
	"clusternode/internal/testing/poll"
)

// colorsIn counts the colors of the map in a row of slots. A pattern has more than one.
func (p *tab) colorsIn(first, last int) int {
	p.t.Helper()
	p.settle()
	return value[int](p, `(c => new Set(new Uint32Array(c.getContext('2d').getImageData(
		args[0] % 256 / 256 * c.width, (Math.floor(args[0] / 256) + 0.5) / 64 * c.height, (args[1] - args[0]) / 256 * c.width, 1).data.buffer)).size)($('#map canvas'))`,
		first, last)
}

func TestFailureAndMigrationAreMarked(t *testing.T) {
	t.Parallel()
	m := startMock(t, healthyState(4))
	p := open(t, m.url)
	p.see("#health", "Healthy")
	p.see("#charts", "Commands/s", "Latency", "Memory", "GiB", "Hit rate")
	p.see("#shards [data-role=replica]", "zone-b", "In sync", "lag 512 B")
	p.see("#timeline .empty")
	p.see("#slowlog .empty")
	require.Equal(t, 1, p.count("#tenants-card[hidden]"))
	require.Equal(t, 4, p.count("#charts canvas"))
	require.Equal(t, 1, p.colorsIn(3400, 3500))
	require.Equal(t, 1, p.colorsIn(8800, 8900))

	m.change(func(s *overview.State) {
		failShard(s, 2)
		s.Nodes[6].Slots[0][1] = 16000
		s.Tenants = []overview.Tenant{{Name: "jobs", Slot: 7, Primary: s.Nodes[0].Address, MaxClients: 50}, {Name: "<b>cache", Sharded: true}}
		s.Migrations = []overview.Migration{
			{Source: s.Nodes[0].ID, Target: s.Nodes[2].ID, Slots: [][2]int{{3000, 4095}}, Atomic: true, State: "snapshot", Progress: new(0.62)},
			{Source: s.Nodes[2].ID, Target: s.Nodes[6].ID, Slots: [][2]int{{7000, 7000}}, State: "migrating"},
		}
	})
	p.see("#health", "Down")
	p.see("#shards .severity-2", "Failed, stale", "replied 42 s ago", "connection refused", "Link down")
	p.see("#migrations li", "10.0.0.1:6379 → 10.0.0.2:6379", "Batch of", "3000–4095", "62%")
	p.see("#tenants", "jobs", "10.0.0.1:6379", "slot 7", "of 50", "<b>cache", "All shards")
	p.see("#migrations li", "key by key", "Progress unknown")
	p.see("#map-legend", "Migrating", "4,479 slots")
	require.Greater(t, p.colorsIn(3400, 3500), 1, "migrating")
	require.Greater(t, p.colorsIn(8800, 8900), 1, "failed")
	require.Greater(t, p.colorsIn(16200, 16300), 1, "uncovered")
	p.screenshot("mock-failure")
	p.preferScheme("dark")
	p.screenshot("mock-failure-dark")
	p.requireFit("mock-failure-dark")

	p.focus("#map")
	p.keys(strings.Repeat(kb.ArrowDown, 12) + kb.ArrowRight)
	p.see("#map-readout", "Slot 3073", "owned by 10.0.0.1:6379", "migrating to 10.0.0.2:6379")
	p.keys(kb.End)
	p.see("#map-readout", "Slot 16383", "no owner")
	at := value[[]float64](p, "(r => [r.left + r.width * 10.5 / 256, r.top + r.height * 33.5 / 64])($('#map').getBoundingClientRect())")
	p.do(chromedp.MouseEvent("mouseMoved", at[0], at[1]))
	p.see("#map-readout", "Slot 8458", "10.0.0.3:6379 (failed)")
	m.change(func(s *overview.State) { s.Nodes[4].Failed, s.Nodes[4].Unserved = false, true })
	p.see("#map-readout", "Slot 8458", "10.0.0.3:6379 (not serving)")
	p.see("#shards .severity-2", "Not serving")
	p.see("#map-legend", "Not served", "4,479 slots")
	require.Greater(t, p.colorsIn(8800, 8900), 1, "not yet marked as failed")

	p.focus(".plot")
	p.keys(kb.Home)
	p.see(".chart", "64,000", "at ")

	p.await("(navigator.clipboard.writeText = async text => { window.copied = text })")
	// The button says "Copied" only briefly.
	p.await("(new MutationObserver(() => window.label ??= $('#problems button').textContent).observe($('#problems button'), {characterData: true, subtree: true}), true)")
	p.press("#problems button")
	p.await("window.label === 'Copied'")
	require.Equal(t, m.state.Problems[0].Commands[0], value[string](p, "window.copied"))

	// A page on plain HTTP has no Clipboard API.
	p.await("(delete Navigator.prototype.clipboard, document.oncopy = () => { window.selected = getSelection().toString() })")
	p.press("#problems button")
	p.await("window.selected === window.copied")
}

func TestSlotMetricsAreReadOnlyWhileShown(t *testing.T) {
	t.Parallel()
	m := startMock(t, healthyState(3))
	p := open(t, m.url)
	p.see("#health", "Healthy")
	require.Zero(t, m.read(&m.slotReads))

	p.colorBy("keys")
	p.see("#map-legend", "slot 4242 (900 keys)", "Unknown")
	require.Greater(t, p.colorsIn(3400, 3500), 3)
	p.keys(kb.ArrowRight)
	p.see("#map-legend", "slot 4242 (900 B)", "Estimated", "cluster-slot-stats-enabled")
	p.screenshot("mock-memory")

	p.colorBy("owner")
	p.see("#map-legend", "10.0.0.1:6379")
	awaitPolls := func(n int) {
		n += m.read(&m.polls)
		poll.Until(t, func() bool { return m.read(&m.polls) >= n }, "polls of the state")
	}
	awaitPolls(2) // A request may have been under way.
	reads := m.read(&m.slotReads)
	awaitPolls(3)
	require.Equal(t, reads, m.read(&m.slotReads))
	require.Positive(t, m.read(&m.unchanged), "the page sends If-None-Match")
}

func TestHiddenTabDoesNotPoll(t *testing.T) {
	t.Parallel()
	m := startMock(t, healthyState(1))
	p := open(t, m.url)
	p.see("#health", "Healthy")
	require.Zero(t, value[int](p, `await new Promise(done => {
		let requests = 0;
		const original = fetch;
		window.fetch = (...request) => (requests++, original(...request));
		Object.defineProperty(document, 'hidden', {value: true, configurable: true});
		setTimeout(() => done(requests), 2500);
	})`))
	m.change(func(s *overview.State) { failShard(s, 0) })
	p.await("(delete document.hidden, document.dispatchEvent(new Event('visibilitychange')))")
	p.see("#health", "Down")
}

func TestThemes(t *testing.T) {
	t.Parallel()
	p := open(t, startMock(t, healthyState(3)).url)
	const background = "getComputedStyle(document.body).backgroundColor"
	p.see("#health", "Healthy")
	light := value[string](p, background)
	p.preferScheme("dark")
	p.await(background+" !== args[0]", light)
	p.press("#theme")
	p.await(background+" === args[0]", light)
	p.do(chromedp.Reload())
	p.see("#health", "Healthy")
	require.Equal(t, light, value[string](p, background), "the choice is kept")
}

func TestUpdatesKeepFocusSelectionAndScroll(t *testing.T) {
	t.Parallel()
	state := healthyState(30)
	for shard := 10; shard < 30; shard++ {
		failShard(&state, shard)
	}
	m := startMock(t, state)
	p := open(t, m.url)
	p.focus("#problems li:nth-child(2) button")
	p.await("(window.button = document.activeElement, getSelection().selectAllChildren($('#problems code')), $('.scroll').scrollTop = 200)")
	p.await("(window.entry = $('#timeline li:nth-child(5)'), window.offset = () => entry.getBoundingClientRect().top - $('.scroll').getBoundingClientRect().top)")
	p.settle()
	offset := value[float64](p, "offset()")

	m.change(func(s *overview.State) {
		failShard(s, 1)
		last := len(s.Problems) - 1
		s.Problems = append([]overview.Problem{s.Problems[last]}, s.Problems[:last]...)
	})
	p.see("#problems li:first-child", "10.0.0.2:6379")
	p.settle()
	require.True(t, value[bool](p, "document.activeElement === button"))
	require.Equal(t, state.Problems[0].Commands[0], value[string](p, "getSelection().toString()"))
	require.InDelta(t, offset, value[float64](p, "offset()"), 1)
}

func TestOutageOfTheServingNode(t *testing.T) {
	t.Parallel()
	m := startMock(t, healthyState(3))
	p := open(t, m.url)
	p.see("#health", "Healthy")

	m.with(func() { m.outage = hanging })
	p.see("#connection", "does not reply", "stale", "s old")
	p.see("#shards", "10.0.0.1:6379")
	p.screenshot("mock-stale")
	m.with(func() { m.outage = badGateway })
	p.see("#connection", "502", "stale")
	m.with(func() { m.outage = noOutage })
	p.await("$('#connection').hidden")

	m.with(func() { m.outage = loginRequired })
	p.see("#login", "requires a login")
	require.NotContains(t, value[string](p, "document.body.outerHTML"), "10.0.0.")
}

func TestEveryNameStaysText(t *testing.T) {
	t.Parallel()
	name := func(s string) string { return markup(s) + strings.Repeat("w", 100) }
	s := healthyState(3)
	node := &s.Nodes[0]
	node.Address, node.Hostname, node.Zone, node.Error = name("address"), name("host"), name("zone"), name("error")
	node.Durability.WaitingFor = name("waiting")
	s.Health.Text, s.Notes = name("health"), []string{name("note")}
	s.Problems = []overview.Problem{{Warning: true, Text: name("problem"), Commands: []string{name("command")}}}
	s.Events = []overview.Event{{Time: s.Time, Kind: overview.EventElection, Text: name("event"), Cause: name("cause")}}
	s.Migrations = []overview.Migration{{Source: node.ID, Target: "gone", Slots: [][2]int{{1, 1}}, Message: name("message")}}
	s.SlowLog = []overview.SlowEntry{{Node: node.ID, Time: s.Time, Arguments: []string{"GET", name("key")}, ClientName: name("client")}}
	p := open(t, startMock(t, s).url)
	p.fill("#key", name("typed"))
	for _, field := range strings.Fields("address host zone error waiting health note problem command event cause message key client typed") {
		p.see("#dashboard", name(field))
	}
	p.requireNoMarkup()
	p.requireFit("mock-names")
}

func Test500Nodes(t *testing.T) {
	t.Parallel()
	s := healthyState(250)
	failShard(&s, 199)
	for i, node := range s.Nodes {
		s.Problems = append(s.Problems, overview.Problem{Kind: "users", Warning: true, Text: "The ACL users of " + node.Address + " differ.", Commands: []string{}})
		s.SlowLog = append(s.SlowLog, overview.SlowEntry{Node: node.ID, Time: s.Time - int64(i)*7000, Microseconds: int64(10_000 + 977*i),
			Arguments: []string{"HGETALL", fmt.Sprint("cart:", i)}, Client: "10.1.0.7:51234", ClientName: "checkout"})
		s.Events = append(s.Events, overview.Event{Time: s.Time - int64(i+1)*60_000, Kind: overview.EventRecovery, Node: node.ID,
			Text: node.Address + " is reachable again.", Cause: "It restarted."})
	}
	p := open(t, startMock(t, s).url)
	p.see("#totals", "499 / 500")
	p.see("#problems-count", "1 problem, 500 warnings")
	p.see("#shards-count", "250 shards, 1 needs attention")
	p.see("#shards tbody:first-of-type", "10.0.0.200:6379", "Failed")
	require.Less(t, p.count("*"), 3000, "the size of the document is bounded")
	p.screenshot("mock-500")
	p.requireFit("mock-500")

	p.press("#shards-pager button:last-child")
	p.see("#shards-pager", "13–24 of 250")
	p.fill("#filter", "10.0.1.250")
	p.see("#shards-count", "1 of 250 shards")
	p.see("#shards", "10.0.0.250:6379")
	p.fill("#filter", "nothing")
	p.see("#shards", "No node matches")
	p.fill("#filter", "")
	p.fill("#key", "foo")
	p.see("#shards tbody:first-of-type", "10.0.0.186:6379", "owns the key") // slot 12182
}

// TestFaultsAreNoticed checks the checks that all other tests rely on.
func TestFaultsAreNoticed(t *testing.T) {
	t.Parallel()
	p := open(t, startMock(t, healthyState(1)).url)
	p.see("#health", "Healthy")
	require.Empty(t, p.takeFaults())
	p.await(`(document.body.setAttribute('style', 'color: red'), await fetch('/outside'), setTimeout(() => { throw new Error('planted') }))`)
	var faults string
	poll.Until(t, func() bool {
		faults += strings.Join(p.takeFaults(), "\n")
		return strings.Contains(faults, "Content Security Policy") && strings.Contains(faults, "request to") && strings.Contains(faults, "planted")
	}, "three faults")
	p.settle()
	p.takeFaults()
}

func TestVotersAndWitnessAreShown(t *testing.T) {
	t.Parallel()
	s := healthyState(1)
	s.Nodes = append(s.Nodes, overview.Node{ID: strings.Repeat("f", 40), Address: "10.0.2.1:6379", Role: "witness", Slots: [][2]int{}, State: overview.NodeOK})
	s.Voters = overview.Voters{State: "on", Wanted: 3, Reachable: 3, Quorum: 2, Text: []string{"Availability zone " + markup("a") + " is a single point of failure."}}
	for i := range s.Nodes {
		s.Nodes[i].Votes, s.Voters.IDs = true, append(s.Voters.IDs, s.Nodes[i].ID)
	}
	p := open(t, startMock(t, s).url)
	p.see("#totals", "Voters reachable", "3 / 3")
	p.see("#voters", s.Voters.Text[0])
	p.see("#shards [data-role=witness]", "Witness", "voter")
	p.see("#shards-count", "1 shard, 1 witness")
	require.NotContains(t, value[string](p, "$('#shards-card').textContent"), "No replicas")
	p.requireNoMarkup()
	p.screenshot("mock-voters")
	p.requireFit("mock-voters")
}

func TestRegionsAreShown(t *testing.T) {
	t.Parallel()
	s := healthyState(1)
	west := markup("west")
	for i := range s.Nodes {
		s.Nodes[i].Region = "east"
	}
	s.Nodes = append(s.Nodes, overview.Node{
		ID: strings.Repeat("f", 40), Address: "10.0.2.1:6379", Role: "replica", Primary: s.Nodes[0].ID, Slots: [][2]int{}, State: overview.NodeOK,
		Region: west, Standby: true, Replication: &overview.Replication{LinkUp: true, LagSeconds: new(0.085)}, Durability: &overview.Durability{Mode: "sync"},
	})
	s.Regions = &overview.Regions{State: "on", Active: "east", Text: []string{"Region " + west + " is a standby."}, List: []overview.Region{
		{Name: "east", Role: "active"}, {Name: west, Role: "standby", LagSeconds: new(0.085)},
	}}
	m := startMock(t, s)
	p := open(t, m.url)
	p.see("#totals", "Active region", "east", "Standby lag", "0.085 s")
	p.see("#regions", s.Regions.Text[0])
	p.see("#shards", "Standby", west, "1 standby", "lag 0.085 s")
	require.NotContains(t, value[string](p, "$('#shards-card').textContent"), "attention")
	p.requireNoMarkup()
	p.screenshot("mock-regions")
	p.requireFit("mock-regions")
	m.change(func(s *overview.State) {
		s.Nodes[len(s.Nodes)-1].Replication.LagSeconds = new(42.0)
		s.Regions.Next = west
		s.Regions.List = []overview.Region{{Name: "east", Role: "leaving"}, {Name: west, Role: "next"}}
	})
	p.see("#shards", "Lagging", "lag 42 s")
	p.see("#totals", "east → "+west)
	p.requireNoMarkup()
}

func TestRestorePointIsShown(t *testing.T) {
	t.Parallel()
	s := healthyState(3)
	s.Archive = &overview.Archive{URL: "s3://backups/" + markup("a"), RestorePoint: s.Time, Age: new(int64(185000))}
	m := startMock(t, s)
	p := open(t, m.url)
	p.see("#totals", "Latest restore point", "3 min ago")
	p.see("#archive", s.Archive.URL)
	p.requireNoMarkup()
	p.screenshot("mock-archive")
	p.requireFit("mock-archive")
	m.change(func(s *overview.State) { s.Archive = &overview.Archive{Text: "No restore point is known."} })
	p.see("#totals", "Unknown")
	p.see("#archive", "No restore point is known.")
}

func TestAutopilotAndSpareAreShown(t *testing.T) {
	t.Parallel()
	s := healthyState(1)
	s.Nodes = append(s.Nodes, overview.Node{ID: strings.Repeat("f", 40), Address: "10.0.2.1:6379", Name: markup("n"), Role: "primary", Spare: true, Slots: [][2]int{}, State: overview.NodeOK})
	s.Autopilot = overview.Autopilot{State: "waiting", Shards: 2, Replicas: 1, Text: []string{"The autopilot is waiting for node " + markup("a")}}
	s.Autopilot.Scaling = overview.Scaling{Moved: 2048, Total: 8192}
	s.Migrations = []overview.Migration{{Source: s.Nodes[0].ID, Target: strings.Repeat("f", 40), Slots: [][2]int{{0, 255}}, Progress: new(0.5)}}
	s.Events = []overview.Event{{Time: s.Time, Kind: overview.EventAutopilot, Node: s.Nodes[0].ID, Text: "Making a a replica of b.", Cause: "It has replaced c."}}
	s.Events = append(s.Events, s.Events[0])
	p := open(t, startMock(t, s).url)
	p.see("#autopilot", s.Autopilot.Text[0])
	p.see("#shards", "Spare", markup("n"), "10.0.2.1:6379")
	p.see("#shards-count", "1 shard, 1 spare")
	p.see("#timeline [data-kind=autopilot]", "Autopilot, 2 times", "It has replaced c.")
	p.see("#migrations", "Scaling to 2 shards", "25%", markup("n"))
	require.NotContains(t, value[string](p, "$('#migrations').textContent"), "50%")
	require.NotContains(t, value[string](p, "$('#shards-card').textContent"), "No replicas")
	p.requireNoMarkup()
	p.screenshot("mock-autopilot")
	p.requireFit("mock-autopilot")
}
