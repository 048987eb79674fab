package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/store"
	"clusternode/internal/testing/testserver"
)

// archiveDelay is the default of archive-max-delay.
const archiveDelay = time.Second

// archiveTrial is a load on nodes that archive, and the times at which it will be restored. No gap is tolerated, so the
// faults must always leave a running node or an AOF with the writes that are not uploaded.
type archiveTrial struct {
	*archiveLoad
	at    store.Location
	rng   *rand.Rand
	owner func(key string) *Node

	began, archived time.Time // the nodes have reported that this period is restorable
	times           []time.Time
}

// startArchiveTrial returns when the first writes can be restored.
func (c *Cluster) startArchiveTrial(at store.Location, seed uint64, owner func(key string) *Node) *archiveTrial {
	c.t.Helper()
	r := &archiveTrial{archiveLoad: c.startArchiveLoad(), at: at, rng: rand.New(rand.NewPCG(seed, 1)), owner: owner}
	c.t.Cleanup(r.keepArchive)
	r.awaitArchived()
	r.began = time.Now()
	c.tell("the archive is active at %s", catalog.FormatTime(r.began))
	return r
}

// keepArchive copies the archive of a failed test next to the nodes' logs.
func (r *archiveTrial) keepArchive() {
	if !r.c.t.Failed() {
		return
	}
	from, err := store.Open(r.at)
	r.c.must(err)
	defer from.Close()
	to, err := store.Open(store.Location{URL: "file://" + r.c.dir + "/archive"})
	r.c.must(err)
	ctx := context.Background()
	for object, err := range from.List(ctx, "", "") {
		r.c.must(err)
		if data, err := from.Get(ctx, object.Name, object.Size); err == nil { // a node may have deleted it
			r.c.must(to.Put(ctx, object.Name, data))
		}
	}
}

// awaitArchived waits until the primaries report that the present can be restored.
func (r *archiveTrial) awaitArchived() {
	r.c.t.Helper()
	now := time.Now()
	r.awaitProgress()
	for _, a := range r.accounts {
		r.c.awaitRestorePoint(now, func() *Node { return r.owner(a.tag) })
	}
	r.archived = now
}

func (c *Cluster) awaitRestorePoint(after time.Time, primary func() *Node) {
	c.t.Helper()
	c.until("restore point", func() string {
		n := primary()
		v, err := n.ask(answerTime, "INFO", "archive")
		point, _ := strconv.ParseInt(infoField(v.Str, "archive_restore_point_ms"), 10, 64) // 0 if there is none
		if point <= after.UnixMilli() || infoField(v.Str, "archive_state") != "active" {
			return fmt.Sprintf("%s reports %q, %v", n, v.Str, err)
		}
		return ""
	})
}

// during runs faults, and draws times from their period.
func (r *archiveTrial) during(restores int, faults func()) {
	r.c.t.Helper()
	r.awaitProgress() // A restore of a time without keys fails.
	from := time.Now()
	faults()
	r.awaitProgress()
	r.awaitArchived()
	for range restores {
		r.times = append(r.times, from.Add(time.Duration(r.rng.Float64()*float64(r.archived.Sub(from)))).Truncate(time.Millisecond))
	}
}

// finish kills all nodes under load and deletes their disks. It then restores the drawn times and the latest point into a
// cluster of two primaries.
func (r *archiveTrial) finish() {
	c := r.c
	c.t.Helper()
	r.awaitNoGap()
	for _, a := range r.accounts {
		a.final = r.read(a, r.owner).first
	}
	time.Sleep(time.Duration(r.rng.Int64N(int64(archiveDelay)))) // the kill must not always follow an upload
	killed := time.Now()
	c.destroy()
	r.stop()

	tool, err := testserver.Ours()
	c.must(err)
	target := Start(c.t, Plan{Server: tool, Primaries: 2, Timeout: Patience})
	var worst time.Duration
	for i, at := range r.times {
		for a, got := range r.restore(target, catalog.FormatTime(at)) {
			from, to := a.window(at, archiveDelay)
			if err := a.judgeRestore(got, from, to, c.Synchronous); err != nil {
				c.t.Fatalf("slot %d at %s (%.3f s): %v", a.slot(), catalog.FormatTime(at), at.Sub(c.began).Seconds(), err)
			}
			if worst = max(worst, a.lag(got, at)); i == 0 && a.judgeRestore(got, time.Now(), time.Now(), c.Synchronous) == nil {
				c.t.Fatalf("the judge accepts the first restore of slot %d as its last state", a.slot())
			}
		}
	}
	var lost time.Duration
	for a, got := range r.restore(target, "latest") {
		if err := a.judgeRestore(got, r.archived, time.Now(), c.Synchronous); err != nil {
			c.t.Fatalf("the latest point of slot %d: %v", a.slot(), err)
		}
		if lost = max(lost, a.lag(got, killed)); a.judgeRestore(got, r.began, r.began, c.Synchronous) == nil {
			c.t.Fatalf("the judge accepts the latest point of slot %d as its first state", a.slot())
		}
	}
	r.run(tool, "archive", r.at.URL, "verify")
	c.tell("%d restores were at most %v behind their time; the latest point lost %v", len(r.times), worst.Round(time.Millisecond), lost.Round(time.Millisecond))
}

// awaitNoGap waits because a former primary may still be uploading its part.
func (r *archiveTrial) awaitNoGap() {
	r.c.t.Helper()
	s, err := store.Open(r.at)
	r.c.must(err)
	defer s.Close()
	r.c.until("archive without gaps", func() string {
		content, err := catalog.Load(context.Background(), s, catalog.Options{})
		r.c.must(err)
		lineage, err := content.Choose("")
		if err != nil {
			return err.Error()
		}
		periods := lineage.Periods(nil)
		if slices.ContainsFunc(periods, func(p catalog.Period) bool { return !p.From.After(r.began) && !p.To.Before(r.archived) }) {
			return ""
		}
		time.Sleep(200 * time.Millisecond)
		return fmt.Sprintf("%v to %v is not in one of %v", r.began, r.archived, periods)
	})
}

// destroy kills all nodes, and deletes everything but their logs.
func (c *Cluster) destroy() {
	c.t.Helper()
	c.tell("all nodes are killed, and their disks deleted")
	for _, n := range c.Nodes {
		n.silent = true
		n.Crash()
	}
	for _, n := range c.Nodes {
		files, err := os.ReadDir(n.Dir)
		c.must(err)
		for _, f := range files {
			if f.Name() != "server.log" {
				c.must(os.RemoveAll(n.Dir + "/" + f.Name()))
			}
		}
	}
}

func (r *archiveTrial) restore(target *Cluster, at string) map[*account]balance {
	r.c.t.Helper()
	for _, n := range target.Nodes {
		n.Do("FLUSHALL")
	}
	r.run(target.Server, "restore", target.Nodes[0].Addr, "--from", r.at.URL, "--at", at, "--no-shared", "--yes")
	restored := map[*account]balance{}
	for _, a := range r.accounts {
		restored[a] = r.read(a, target.Owner)
	}
	return restored
}

func (r *archiveTrial) run(tool testserver.Binary, args ...string) {
	r.c.t.Helper()
	if r.at.Endpoint != "" {
		args = append(args, "--s3-endpoint", r.at.Endpoint)
	}
	if out, err := exec.Command(tool.Path, append([]string{"cluster"}, args...)...).CombinedOutput(); err != nil {
		r.c.t.Fatalf("%q: %v\n%s", args, err, out)
	}
}
