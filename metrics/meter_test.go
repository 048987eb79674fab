package metrics

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMeterAveragesRecentSamples(t *testing.T) {
	var m Meter
	now := time.Unix(1000, 0)
	m.Sample(500, now)
	require.Zero(t, m.PerSecond())
	m.Sample(600, now.Add(time.Second))
	m.Sample(900, now.Add(2*time.Second))
	require.Equal(t, 200.0, m.PerSecond())
	require.Equal(t, 300.0, m.Recent(1))
	for i := range samples {
		m.Sample(0, now.Add(time.Duration(3+i)*time.Second)) // a count that was reset is no negative rate
	}
	require.Zero(t, m.PerSecond())
}
