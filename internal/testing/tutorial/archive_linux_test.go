//go:build integration && !race

package tutorial

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

var (
	periodEnd = regexp.MustCompile(`restorable \S+ to (\S+)`)
	flushTime = regexp.MustCompile(`(\S+) FLUSHALL`)
)

// awaitArchive waits until the newest of so many lineages has all writes so far.
func (p *production) awaitArchive(lineages int) {
	p.Helper()
	now := time.Now()
	poll.NoError(p, func() error {
		output, _ := p.shell("clusternode cluster archive URL list") // It fails before the first upload.
		listed := strings.Split(output, "Lineage ")
		for _, period := range periodEnd.FindAllStringSubmatch(listed[len(listed)-1], -1) {
			if end, err := time.Parse(time.RFC3339, period[1]); err == nil && end.After(now) && len(listed) > lineages {
				return nil
			}
		}
		return errors.New(output)
	})
}

func TestArchiveRestore(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	url := "file://" + t.TempDir()
	start := func() *production {
		p := startEmpty(t, fmt.Sprintf("archive-url %s\narchive-max-delay 100ms\n", url))
		p.values["URL"] = url
		return p
	}
	p := start()
	count := func(value string) int { return strings.Count(p.onKeys("GET key%d"), value) }
	require.Regexp(t, "^age1", p.run("data/backup.md#Encryption", 0))
	p.onKeys("SET key%d kept")
	p.must("clusternode cluster configure HOST:PORT 'slowlog-max-len 7'")
	p.awaitArchive(1)
	p.must("clusternode cluster call --only-primaries HOST:PORT FLUSHALL")
	p.must("clusternode cluster configure HOST:PORT 'slowlog-max-len 4321'")
	p.awaitArchive(1)

	const flushall = "data/backup.md#Recover from FLUSHALL"
	flushes := flushTime.FindAllStringSubmatch(p.run(flushall, 0), -1)
	require.Len(t, flushes, 3)
	p.values["TIME"] = flushes[0][1]
	require.Contains(t, p.run(flushall, 3), "tenants and settings stay", "the cluster is empty, but not new")
	p.onKeys("DEL key%d")
	p.onKeys("SET later%d 1")
	p.run(flushall, 2)
	require.Equal(t, keys, count("kept"))
	require.Contains(t, p.run(flushall, 3), fmt.Sprintf("Deleted %d extra keys", keys))

	p.onKeys("APPEND key%d -too")
	p.awaitArchive(1)
	for _, m := range p.nodes {
		m.Kill()
	}
	p.run("data/backup.md#Verify an archive", 0)
	p = start()
	p.awaitArchive(2)
	const lost = "data/backup.md#Recover a lost cluster"
	p.values["LINEAGE"] = strings.Fields(p.run(lost, 0))[1]
	p.run(lost, 2)
	require.Equal(t, keys, count("kept-too"))
	require.Contains(t, p.must("clusternode cluster call HOST:PORT CLUSTER CONFIG GET slowlog-max-len"), "4321")
}
