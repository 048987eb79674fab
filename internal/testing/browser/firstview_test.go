//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"

	"clusternode/internal/testing/testserver"
)

// TestFirstViewOf30Nodes logs, for three nodes that were not polling yet, the time from the start of the navigation
// until the page shows all nodes.
func TestFirstViewOf30Nodes(t *testing.T) {
	nodes := testserver.StartNodes(t, ours(t), 30, "--cluster-node-timeout", "60000")
	create := []string{"create", "--yes", "--replicas", "1"}
	for _, n := range nodes {
		create = append(create, n.Addr)
	}
	clusterCommand(t, create...)
	p := open(t, "about:blank")
	for _, n := range nodes[:3] {
		p.url = serveDashboard(t, n)
		p.do(chromedp.Navigate(p.url))
		p.see("body", "30 / 30")
		t.Logf("first view after %.0f ms", value[float64](p, "performance.now()"))
	}
}
