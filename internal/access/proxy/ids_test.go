package proxy

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTagsAreUnique(t *testing.T) {
	var nodes []string
	for i := range 1000 { // enough for about 30 collisions
		nodes = append(nodes, fmt.Sprintf("%.20x", sha256.Sum256(fmt.Append(nil, i))))
	}
	tags := assignTags(nodes)
	require.Len(t, tags, len(nodes))
	slices.Reverse(nodes)
	require.Equal(t, tags, assignTags(nodes))
}

func TestIDsIncrease(t *testing.T) {
	now := sequenceEpoch.AddDate(1, 0, 0)
	g, last := &IDSource{tag: tagCount - 1}, int64(0)
	next := func(when string, at time.Time) {
		id := g.nextAt(at)
		require.Greater(t, id, last, when)
		require.True(t, IsClientID(id), when)
		require.Equal(t, g.tag, id%tagCount, when)
		last = id
	}
	next("before the clock is set", time.Unix(0, 0))
	next("after the clock is set", now)
	next("at the same time", now)
	next("after the clock went back", now.Add(-time.Hour))
	g.tag = 0
	next("with another tag", now)
	g = &IDSource{}
	next("after a restart", now.Add(time.Second))
	next("after 60 years", now.AddDate(60, 0, 0))
	require.True(t, IsClientID(g.nextAt(now.AddDate(200, 0, 0))), "the sequence wraps")
}
