package appgen

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/golden"
	"clusternode/internal/testing/testrun"
	"clusternode/resp"
)

// batches calls f with each batch of an application and its probes, and the number of requests that it must hold.
func batches(a App, f func(batch []byte, requests int)) {
	g := NewGenerator(a, func(db int) [2]string { return [2]string{"SELECT", strconv.Itoa(db)} })
	var buf []byte
	for range a.Requests() / a.Pipeline {
		buf = g.Fill(buf, a.Pipeline, nil)
		f(buf, a.Pipeline)
	}
	for _, p := range g.Probes() {
		for range p.Requests / ProbePipeline {
			f(p.Fill(buf, ProbePipeline, nil), ProbePipeline)
		}
	}
}

// A change of the requests needs a new Version, and makes all earlier results incomparable.
func TestGeneratorIsFrozen(t *testing.T) {
	testrun.Tier2(t)
	apps, requests, drift := sha256.New(), sha256.New(), sha256.New()
	for seed := range uint64(40) {
		a := Draw(seed)
		fmt.Fprintln(apps, a, a.Requests(), Active, Idle)
		batches(a.Shrink(100), func(batch []byte, _ int) { requests.Write(batch) })
	}
	for number := range DriftCycle + 1 {
		stage := NewDriftStage(number, mib)
		drift.Write(stage.Fill(nil, stage.Requests, nil))
	}
	const file = golden.File("testdata/digests.txt")
	file.Check(t, fmt.Sprint("applications-", Version), apps.Sum(nil))
	file.Check(t, fmt.Sprint("requests-", Version), requests.Sum(nil))
	file.Check(t, fmt.Sprint("drift-", Version), drift.Sum(nil))
}

func TestBatchesHoldWholeRequests(t *testing.T) {
	testrun.Tier2(t)
	seen := map[string]bool{}
	for seed := range uint64(40) {
		batches(Draw(seed).Shrink(300), func(batch []byte, requests int) {
			in := bufio.NewReader(bytes.NewReader(batch))
			for range requests {
				v, err := resp.ReadValue(in, resp.DefaultReplyLimits)
				if err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
				seen[v.Elems[0].Str] = true
			}
			_, err := in.ReadByte()
			require.Equal(t, io.EOF, err, "seed %d", seed)
		})
	}
	require.Subset(t, seen, []string{"SET", "HSET", "HSETEX", "RPUSH", "XADD", "SADD", "ZADD", "PEXPIRE", "DEL", "HDEL", "LTRIM", "XTRIM", "SREM", "ZREM"})
}
