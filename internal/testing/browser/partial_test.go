//go:build browser

package browser

import (
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"clusternode/internal/overview"
	"clusternode/internal/testing/testserver"
)

func TestPageSaysWhatItDoesNotKnow(t *testing.T) {
	t.Parallel()
	nodes := testserver.StartCluster(t, ours(t), 3)
	first := nodes[0]
	do(t, first, "ACL", "SETUSER", "local", "on", ">pass", "~*", "+@all")
	do(t, first, "ACL", "SETUSER", "blind", "on", ">pass", "~*", "+@all", "-cluster|nodes")
	do(t, first, "SET", "{b}large", strings.Repeat("x", 3<<20))
	do(t, first, "CONFIG", "SET", "slowlog-log-slower-than", "0")
	for i := range 25 {
		do(t, first, "SET", "{b}"+strconv.Itoa(i), "1")
	}
	do(t, first, "CONFIG", "SET", "slowlog-log-slower-than", "-1")

	p := open(t, serveDashboard(t, first))
	p.see("#slowlog-cut", "slower ones may be missing")
	p.see("#totals", "26")
	require.NotContains(t, value[string](p, "$('#totals').textContent"), "at least 26")
	p.press("#memory-sample")
	p.see("#memory-keys tbody tr:first-child", "{b}large", "MiB")
	p.requireFit("largest-keys")

	p.press("#log-in")
	p.logIn("local", "pass")
	p.see("#problems li", "Create it on the other nodes")
	p.see("#totals", "at least 26")

	p.press("#log-out")
	p.press("#log-in")
	p.logIn("blind", "pass")
	p.see("#health", "Unknown", "NOPERM")
	p.see("#map-legend", "Owner unknown")
	require.NotContains(t, value[string](p, "$('#map-legend').textContent"), "Not served")
	p.screenshot("unknown")
}

func TestStepsAndTouch(t *testing.T) {
	t.Parallel()
	s := healthyState(3)
	s.Problems = []overview.Problem{{Commands: []string{"a", "b"}, Steps: []overview.Step{
		{Text: "First:", Commands: []string{"a"}}, {Text: "Second:", Commands: []string{"b"}},
	}}}
	p := open(t, startMock(t, s).url)
	p.see("#problems li", "First:")
	require.Equal(t, "First:aCopySecond:bCopy", value[string](p, "$('#problems li > div').textContent"))

	_, err := chromedp.Call(p.ctx, emulation.SetTouchEmulationEnabled,
		emulation.SetTouchEmulationEnabledParams{Enabled: true})
	require.NoError(t, err)
	at := value[[]float64](p, "($('#map').scrollIntoView(), (r => [r.left + r.width * 10.5 / 256, "+
		"r.top + r.height * 33.5 / 64])($('#map').getBoundingClientRect()))")
	for _, touch := range []input.DispatchTouchEventParams{
		{Type: input.DispatchTouchEventTypeTouchStart, TouchPoints: []*input.TouchPoint{{X: at[0], Y: at[1]}}},
		{Type: input.DispatchTouchEventTypeTouchEnd, TouchPoints: []*input.TouchPoint{}},
	} {
		_, err = chromedp.Call(p.ctx, input.DispatchTouchEvent, touch)
		require.NoError(t, err)
	}
	p.await("document.activeElement === $('#map')")
	p.see("#map-readout", "Slot 8458")
}
