//go:build browser

package browser

import (
	"strconv"
	"testing"
	"time"

	"clusternode/internal/encoding/units"
	"clusternode/internal/overview"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

func TestPrefixesIndexesAndChanges(t *testing.T) {
	t.Parallel()
	nodes := testserver.StartCluster(t, ours(t), 3, "--cluster-voters", "3", "--cluster-secret", "0123456789abcdef0123456789abcdef")
	prefix := markup("prefix") + ":"
	poll.NoError(t, func() error {
		_, err := nodes[0].Do("FT.CREATE", markup("index"), "PREFIX", "1", prefix, "SCHEMA", "item", "TAG")
		return err
	})
	for _, n := range nodes {
		do(t, n, "FLUSHALL")
		do(t, n, "ACL", "SETUSER", "viewer", "on", ">pass", "~*", "+@all", "-@admin", "+ft._list")
	}
	for i := range 30 {
		do(t, nodes[0], "HSET", prefix+"{b}:"+strconv.Itoa(i), "item", "pen")
	}

	p := open(t, serveDashboard(t, nodes[0]))
	p.see("#indexes tbody tr", markup("index"), prefix+"*", "Ready", "30")
	p.see("#timeline [data-kind=flush]", "User default ran FLUSHALL.", "Sent by 127.0.0.1:", "2 other nodes")
	require.Zero(t, p.count("#memory tr"))
	p.press("#memory-sample")
	p.see("#memory tbody tr", prefix, "30", "100%")
	p.requireNoMarkup()
	p.screenshot("on-call")
	p.requireFit("on-call")
	p.focus("#timeline-filter [value=cluster]")
	p.keys(" ")
	p.await("!$('#timeline [data-kind=flush]')")
	p.focus("#timeline-filter [value=all]")
	p.keys(" ")

	p.press("#log-in")
	p.logIn("viewer", "pass")
	p.see("#timeline-hidden", "@admin")
	p.see("#memory-status", "@admin")
	p.see("#indexes tbody tr", markup("index"))
	require.NotRegexp(t, "<u>prefix|FLUSHALL", value[string](p, "document.body.textContent"))
	p.screenshot("on-call-restricted")
}

func TestOnlyCopiesEqualNamesAndZones(t *testing.T) {
	t.Parallel()
	s := healthyState(3)
	s.Nodes = s.Nodes[:5]
	s.Nodes[0].Name = "cache"
	s.Nodes[2].Name = "cache"
	s.Nodes[4].Name = "jobs"
	s.Events = []overview.Event{{Time: s.Time, Kind: "of-a-later-release", Text: "Something happened."}}
	p := open(t, startMock(t, s).url)
	p.see("#shards .severity-1", "jobs", "Only copy")
	p.see("#shards-count", "3 shards, 1 needs attention")
	p.see("#map-legend", "10.0.0.1:6379 (cache)", "10.0.0.2:6379 (cache)", "jobs")
	p.screenshot("mock-only-copy")

	_, err := chromedp.Call(p.ctx, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Pacific/Marquesas"})
	require.NoError(t, err)
	p.do(chromedp.Reload())
	p.see("#timeline time", "-09:30")
	shown, err := units.ParseTime(value[string](p, "$('#timeline time').textContent"), time.Now())
	require.NoError(t, err)
	require.Equal(t, s.Time, shown.UnixMilli())
}
