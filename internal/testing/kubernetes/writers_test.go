//go:build helm

package kubernetes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

const writerCount = 4

// writers write each key once, with its name as the value, so a retry is harmless and no later write hides a loss.
type writers struct {
	options redis.ClusterOptions
	stop    func()

	mu           sync.Mutex
	acknowledged []string
	failures     map[string]int // by error, since the last check
	longest      time.Duration  // the slowest write since the last check
}

func startWriters(t *testing.T, options redis.ClusterOptions) *writers {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	w := &writers{options: options, failures: map[string]int{}, stop: func() { cancel(); running.Wait() }}
	t.Cleanup(w.stop)
	for id := range writerCount {
		running.Go(func() {
			client := w.connect()
			defer client.Close()
			for n := 0; ctx.Err() == nil; n++ {
				key, began := fmt.Sprintf("writer:%d:%d", id, n), time.Now()
				w.record(key, client.Set(ctx, key, key, 0).Err(), time.Since(began))
				time.Sleep(10 * time.Millisecond)
			}
		})
	}
	return w
}

func (w *writers) connect() *redis.ClusterClient {
	options := w.options
	return redis.NewClusterClient(&options)
}

func (w *writers) record(key string, err error, took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.longest = max(w.longest, took)
	if err != nil {
		w.failures[err.Error()]++
	} else {
		w.acknowledged = append(w.acknowledged, key)
	}
}

func (w *writers) keys() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.acknowledged)
}

// check waits for 500 writes without an error, and then reads every acknowledged write. It returns the errors since the last check.
func (w *writers) check(t *testing.T) map[string]int {
	t.Helper()
	failures := map[string]int{}
	var longest time.Duration
	enough := len(w.keys()) + 500
	poll.Every(100*time.Millisecond, patience).Passes(t, func(t *poll.Attempt) {
		w.mu.Lock()
		defer w.mu.Unlock()
		for text, n := range w.failures {
			failures[text] += n
			enough = len(w.acknowledged) + 500
		}
		clear(w.failures)
		longest, w.longest = max(longest, w.longest), 0
		require.GreaterOrEqual(t, len(w.acknowledged), enough, "the writers make no progress: %v", maps.Clone(failures))
	})

	keys := w.keys()
	lost := w.missing(t, keys)
	require.Zero(t, len(lost), "acknowledged writes were lost, such as %q", lost[:min(len(lost), 10)])
	t.Logf("%d acknowledged writes so far, none lost; slowest write %s; errors %v", len(keys), longest.Round(time.Millisecond), failures)
	return failures
}

// missing returns the keys that do not have their value.
func (w *writers) missing(t *testing.T, keys []string) (lost []string) {
	t.Helper()
	client := w.connect()
	defer client.Close()
	for batch := range slices.Chunk(keys, 1000) {
		pipe := client.Pipeline()
		var replies []*redis.StringCmd
		for _, key := range batch {
			replies = append(replies, pipe.Get(t.Context(), key))
		}
		pipe.Exec(t.Context()) // Each reply has its own error.
		for i, reply := range replies {
			if reply.Err() != redis.Nil {
				require.NoError(t, reply.Err(), batch[i])
			}
			if reply.Val() != batch[i] {
				lost = append(lost, batch[i])
			}
		}
	}
	return lost
}
