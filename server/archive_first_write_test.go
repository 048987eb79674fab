package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/archive/catalog"
	"clusternode/internal/archive/format"
)

// promoteAndRun runs a command before the archiver's first tick as a primary, because the transaction holds the gate.
func (n dbNode) promoteAndRun(command string) {
	n.expect("CONFIG SET replica-read-only no", "+OK")
	n.expect("MULTI", "+OK", "REPLICAOF NO ONE", "+QUEUED", command, "+QUEUED", "EXEC", "+OK")
}

func TestArchiveBeginsItsBranchBeforeTheFirstWrite(t *testing.T) {
	slow(t)
	a := newTestArchive(t)
	p := a.start()
	r := a.follow(p, "--appendonly", "yes")
	r.c.awaitRewrite()
	p.s.Close()
	r.promoteAndRun("SET first-write v")

	files, err := filepath.Glob(filepath.Join(r.dir(), "appendonlydir", "*.incr.aof"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	text, err := os.ReadFile(files[0])
	require.NoError(t, err)
	before, _, found := strings.Cut(string(text), "first-write")
	require.True(t, found)
	require.Contains(t, before, `"replication_id":"`+r.s.replicationID())
	a.requireLatest(r)
	a.requireContinuous()
}

func TestArchiveRestoresTheTimeBeforeAFirstWriteThatIsAFlush(t *testing.T) {
	slow(t)
	a := newTestArchive(t)
	p := a.start()
	r := a.follow(p)
	want := r.c.do("DEBUG", "DIGEST")
	p.s.Close()
	r.promoteAndRun("FLUSHALL")
	a.requireLatest(r)

	var began int64
	for _, text := range a.objects(format.Segment) {
		if name, _ := format.ParseName(text); name.Offset == r.s.repl.Identity().Second-1 {
			began = max(began, name.Start)
		}
	}
	require.Equal(t, want, a.replay("", catalog.Request{At: time.UnixMilli(began)}).do("DEBUG", "DIGEST"))
}
