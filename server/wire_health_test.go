package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
)

// findings returns the kinds that INFO health reports. The tests that bring a node into an unhealthy state use it.
func (c *testClient) findings() (kinds []health.Kind) {
	found, _, _ := health.Parse(c.infoText("health"))
	for _, f := range found {
		kinds = append(kinds, f.Kind)
	}
	return kinds
}

func TestInfoHealthIsShownOnlyByName(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		c := start().dial()
		require.Equal(t, "# Health\r\nhealth_status:ok\r\n", c.infoText("health"))
		require.NotContains(t, c.infoText("everything"), "health_status")
	})
}
