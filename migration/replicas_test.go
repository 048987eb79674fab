package migration

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestNext(t *testing.T) {
	type shards = map[string][]string
	long := map[string]time.Duration{"x": time.Minute}
	for name, c := range map[string]struct {
		replicas    shards
		orphans     map[string]time.Duration
		barrier     int
		timeout     time.Duration
		replica, to string
	}{
		"the spare one":                     {shards{"a": {"a2", "a1"}, "b": {"b1"}, "x": nil}, long, 1, time.Second, "a1", "x"},
		"no orphan":                         {shards{"a": {"a1", "a2"}}, nil, 1, time.Second, "", ""},
		"nobody has two":                    {shards{"a": {"a1"}, "b": {"b1"}}, long, 1, time.Second, "", ""},
		"nobody has two, barrier 0":         {shards{"a": {"a1"}, "b": {"b1"}}, long, 0, time.Second, "", ""},
		"barrier 0":                         {shards{"a": {"a1", "a2"}}, long, 0, time.Second, "a1", "x"},
		"the barrier holds":                 {shards{"a": {"a1", "a2"}, "b": {"b1", "b2"}}, long, 2, time.Second, "", ""},
		"above the barrier":                 {shards{"a": {"a1", "a2"}, "b": {"b3", "b2", "b1"}}, long, 2, time.Second, "b1", "x"},
		"from where there are most":         {shards{"a": {"a1", "a2"}, "b": {"b1", "b2", "b3"}}, long, 1, time.Second, "b1", "x"},
		"of equals the smallest id":         {shards{"b": {"a9", "b1"}, "a": {"c1", "c2"}, "c": {"b0", "b2"}}, long, 1, time.Second, "a9", "x"},
		"the one that waits longest":        {shards{"a": {"a1", "a2"}}, map[string]time.Duration{"x": 7 * time.Second, "y": 8 * time.Second}, 1, time.Second, "a1", "y"},
		"of equal orphans the smallest id":  {shards{"a": {"a1", "a2"}}, map[string]time.Duration{"y": 7 * time.Second, "x": 7 * time.Second}, 1, time.Second, "a1", "x"},
		"a restart takes a moment":          {shards{"a": {"a1", "a2"}}, map[string]time.Duration{"x": 5*time.Second - 1}, 1, time.Second, "", ""},
		"long enough":                       {shards{"a": {"a1", "a2"}}, map[string]time.Duration{"x": 5 * time.Second}, 1, time.Second, "a1", "x"},
		"the delay follows the timeout":     {shards{"a": {"a1", "a2"}}, map[string]time.Duration{"x": 14 * time.Second}, 1, 15 * time.Second, "", ""},
		"long enough for the timeout, too":  {shards{"a": {"a1", "a2"}}, map[string]time.Duration{"x": 15 * time.Second}, 1, 15 * time.Second, "a1", "x"},
		"one orphan is due, the other late": {shards{"a": {"a1", "a2"}}, map[string]time.Duration{"x": 5 * time.Second, "w": time.Second}, 1, time.Second, "a1", "x"},
	} {
		for range 20 { // maps have no order
			replica, to := Replicas{}.Next(c.replicas, c.orphans, c.barrier, c.timeout)
			require.Equal(t, [2]string{c.replica, c.to}, [2]string{replica, to}, name)
		}
	}
}

func TestNextInZones(t *testing.T) {
	type shards = map[string][]string
	for name, c := range map[string]struct {
		replicas shards
		zones    string // node:zone; the orphan is x
		replica  string
	}{
		"another zone than the orphan":      {shards{"a": {"a1", "a2"}}, "x:1 a:3 a1:1 a2:2", "a2"},
		"its own shard stays spread":        {shards{"a": {"a1", "a2"}}, "x:3 a:1 a1:2 a2:1", "a2"},
		"only one shard can be spread":      {shards{"a": {"a1", "a2"}}, "x:1 a:1 a1:2 a2:1", "a2"},
		"both from another shard":           {shards{"a": {"a1", "a2"}, "b": {"b1", "b2"}}, "x:1 a:1 a1:2 a2:1 b:2 b1:1 b2:2", "b2"},
		"zones before the number":           {shards{"a": {"a1", "a2", "a3"}, "b": {"b1", "b2"}}, "x:1 a:2 a1:1 a2:1 a3:1 b:1 b1:2 b2:2", "b1"},
		"the number among equal zones":      {shards{"a": {"a1", "a2"}, "b": {"b1", "b2", "b3"}}, "x:1 a:1 a1:2 a2:2 b:1 b1:2 b2:2 b3:2", "b1"},
		"a shard in one zone loses nothing": {shards{"a": {"a1", "a2"}, "b": {"b1", "b2"}}, "x:1 a:2 a1:1 a2:1 b:2 b1:2 b2:2", "b1"},
		"the barrier before zones":          {shards{"a": {"a1", "a2"}, "b": {"b1"}}, "x:1 a:1 a1:1 a2:1 b:2 b1:2", "a1"},
		"an unknown zone is not another":    {shards{"a": {"a1", "a2"}}, "x:1 a2:2", "a2"},
		"the orphan has no zone":            {shards{"a": {"a1", "a2"}}, "a:1 a1:2 a2:3", "a1"},
	} {
		zones := map[string]string{}
		for word := range strings.FieldsSeq(c.zones) {
			id, zone, _ := strings.Cut(word, ":")
			zones[id] = zone
		}
		for range 20 { // maps have no order
			replica, to := Replicas{}.NextInZones(c.replicas, map[string]time.Duration{"x": time.Minute}, zones, 1, time.Second)
			require.Equal(t, [2]string{c.replica, "x"}, [2]string{replica, to}, name)
		}
	}
}
