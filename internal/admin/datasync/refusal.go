package datasync

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/observe/health"
)

// After a cutover, a write to the source would be acknowledged and lost. So sync raises min-replicas-to-write beyond
// any number of replicas, and the source replies NOREPLICAS. REPLICAOF would refuse writes too, but could replace the
// data. The new value is the old one plus refusalBase, so any later run can recognize and undo it.

const (
	refusalDirective = health.RefusalSetting
	refusalBase      = health.RefusalBase
)

// minReplicas returns -1 if the node withholds the value.
func minReplicas(c *client.Conn) (int, error) {
	text, err := c.ConfigValue(refusalDirective)
	if n, invalid := strconv.Atoi(text); invalid == nil {
		return n, nil
	}
	return -1, err
}

func (y *Syncer) refusals() refusals { return refusals{y.o.Settings, y.report.Notice} }

// refuseWrites reports whether it has changed the node, or may have.
func (r refusals) refuseWrites(c *client.Conn) (changed bool, err error) {
	n, err := minReplicas(c)
	if err != nil || n >= refusalBase {
		return false, err
	}
	lag, err := c.ConfigValue("min-replicas-max-lag")
	switch {
	case err != nil:
		return false, err
	case n < 0:
		return false, fmt.Errorf("%s withholds CONFIG GET %s", c.Addr, refusalDirective)
	case lag == "0":
		return false, fmt.Errorf("%s has min-replicas-max-lag 0, which turns off %s", c.Addr, refusalDirective)
	}
	r.remember(c)
	_, err = c.Do("CONFIG", "SET", refusalDirective, strconv.Itoa(n+refusalBase))
	return client.ErrorReply(err) == "", err
}

// allowWrites undoes refuseWrites, and reports whether there was anything to undo.
func (r refusals) allowWrites(c *client.Conn) (changed bool, err error) {
	n, err := minReplicas(c)
	if n < refusalBase {
		return false, err
	}
	value := strconv.Itoa(n)
	file := r.inFile(c, value)
	if _, err = c.Do("CONFIG", "SET", refusalDirective, strconv.Itoa(n-refusalBase)); err != nil {
		return false, err
	}
	r.cleanFile(c, file, value)
	return true, nil
}

// change calls f for the nodes, and returns the sorted addresses of those that it has changed.
func (d *side) change(
	ctx context.Context, addrs []string, f func(*client.Conn) (bool, error),
) (changed []string, err error) {
	var mu sync.Mutex
	err = d.each(ctx, addrs, func(c *client.Conn) error {
		did, err := f(c)
		mu.Lock()
		defer mu.Unlock()
		if did {
			changed = append(changed, c.Addr)
		}
		return err
	})
	slices.Sort(changed)
	return changed, err
}

// nodes returns the addresses of the primaries and of the replicas that answer.
func (d *side) nodes(ctx context.Context) ([]string, error) {
	primaries, err := d.awaitPrimaries(ctx)
	if err != nil {
		return nil, err
	}
	return append(primaryAddrs(primaries), d.replicas(ctx)...), nil
}

// AllowWrites lifts the refusal of a cutover on all nodes of a cluster, or on a standalone primary and its replicas. It
// returns the addresses of the nodes that refused writes. warn is called concurrently.
func AllowWrites(a *topology.Access, addr string, log *topology.SettingLog, warn func(string)) ([]string, error) {
	v, standalone, err := a.LookSide(addr, a.Who)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := v.NeedsClientPort(); err != nil {
		return nil, err
	}
	if _, err := v.Primaries()[0].Conn.Do("CONFIG", "GET", refusalDirective); err != nil {
		return nil, err
	}
	d := newSide(v, a.Who, standalone)
	defer d.close()
	addrs, err := d.nodes(a.Ctx)
	if err != nil {
		return nil, err
	}
	changed, err := d.change(a.Ctx, addrs, refusals{log, warn}.allowWrites)
	for _, n := range v.Nodes {
		if n.Conn == nil {
			err = errors.Join(err, fmt.Errorf("%s does not answer, so it may still refuse writes after a failover", n.Addr))
		}
	}
	return changed, err
}

// checkNotMoved keeps a repeated sync from deleting what clients have written to the target since the cutover.
func (y *Syncer) checkNotMoved(sources, targets []syncNode) error {
	if totalKeys(targets) == 0 || !slices.ContainsFunc(sources, syncNode.refusesWrites) {
		return nil
	}
	return errors.New("the source has refused writes since a cutover, so the target's keys may be newer. " +
		"To replace them anyway, first run clusternode cluster allow-writes on the source")
}

func (n syncNode) refusesWrites() bool {
	value, _ := minReplicas(n.Conn) // A login that may not read it could not have set it.
	return value >= refusalBase
}

// checkWhole finds out whether the source keeps any database that its clients could go on using.
func (y *Syncer) checkWhole(sources, _ []syncNode) error {
	layout := &y.target.accepts.Layout
	y.movesWhole = !y.target.tenants.onSource
	if !y.o.Cutover || !y.movesWhole || !layout.listed {
		return nil
	}
	unlisted := int64(0)
	for _, copied := layout.target(unlisted); copied; _, copied = layout.target(unlisted) {
		unlisted++
	}
	c := sources[0].Conn
	_, err := c.Do("SELECT", strconv.FormatInt(unlisted, 10))
	if reply := client.ErrorReply(err); reply != "" {
		y.movesWhole = !client.IsForbidden(reply)
		return nil
	}
	y.movesWhole = false
	if err == nil {
		_, err = c.Do("SELECT", "0")
	}
	return err
}

// closeSource makes a source that has moved refuse writes. It reports false if the source may still accept some.
func (y *Syncer) closeSource(ctx context.Context, p *sourcePause) bool {
	if !y.movesWhole {
		return false
	}
	var err error
	if p.refusing, err = y.source.change(ctx, primaryAddrs(p.primaries), y.refusals().refuseWrites); err != nil {
		y.reopenSource(ctx, p)
		y.report.Step(fmt.Sprintf("The source cannot be made to refuse writes: %v", firstOf(err)))
		return false
	}
	replicas, err := y.source.change(ctx, y.source.replicas(ctx), y.refusals().refuseWrites)
	p.refusing = append(p.refusing, replicas...)
	if err != nil {
		y.report.Notice(fmt.Sprintf("A replica of the source would accept writes after a failover: %v", err))
	}
	return true
}

// firstOf shortens the errors of several nodes, which usually have one cause.
func firstOf(err error) error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()[0]
	}
	return err
}

// reopenSource undoes closeSource.
func (y *Syncer) reopenSource(ctx context.Context, p *sourcePause) {
	err := y.retry(func() error {
		_, err := y.source.change(ctx, p.refusing, y.refusals().allowWrites)
		return err
	})
	if err != nil {
		y.report.Notice(fmt.Sprintf("The source may refuse writes until you run "+
			"clusternode cluster allow-writes on it: %v", err))
	}
	p.refusing = nil
}

// openTarget lifts the refusal on a target that was the source of an earlier cutover, if confirm agrees. It returns
// the addresses of the nodes that it has changed.
func (y *Syncer) openTarget(targets []syncNode, confirm func() error) ([]string, error) {
	if !slices.ContainsFunc(targets, syncNode.refusesWrites) {
		return nil, nil
	}
	y.s.Note("The target has refused writes since an earlier cutover. This sync allows them again.")
	if err := confirm(); err != nil {
		return nil, err
	}
	addrs, err := y.target.nodes(y.ctx)
	if err != nil {
		return nil, err
	}
	return y.target.change(y.ctx, addrs, y.refusals().allowWrites)
}
