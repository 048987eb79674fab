package datasync

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/indexes"
	"clusternode/internal/search/catalog"
)

// The time between two looks at the source's search indexes. Their changes are not in the replication stream of every
// cluster, and there may be no stream. Other servers than clusternode need several commands for each index.
const (
	indexPollInterval        = 2 * time.Second
	foreignIndexPollInterval = 10 * time.Second
)

// indexCopy is the state of the search indexes. Like function libraries, they are compared and not replayed.
type indexCopy struct {
	stale atomic.Bool

	// Only the main loop uses these.
	copied   *catalog.Set // with the target's database numbers
	missing  []string     // describes what the target lacked at the last look
	nextPoll time.Time    // zero unless the source must be polled
	warned   map[string]bool
}

// MissingIndexes describes the source's search indexes that are not on the target. Run must have returned.
func (y *Syncer) MissingIndexes() []string { return y.indexes.missing }

// requireIndexes fails if the target lacks an index, unless the user has accepted that.
func (y *Syncer) requireIndexes() error {
	if y.o.AllowMissingIndexes {
		return nil
	}
	return indexes.MissingError(y.indexes.missing)
}

// sourceIndexes returns the copy that the target needs, and describes the indexes that cannot be part of it.
func (y *Syncer) sourceIndexes() (c indexes.Copy, missing []string, err error) {
	found, listed, err := y.readIndexes()
	if err != nil {
		return c, nil, err
	}
	if found.HasSearch && found.Foreign {
		y.indexes.nextPoll = time.Now().Add(foreignIndexPollInterval)
	} else if found.HasSearch {
		y.indexes.nextPoll = time.Now().Add(indexPollInterval)
	}
	databases := y.target.accepts.Layout.Databases
	if _, copied := databases.Target(0); copied {
		for _, text := range found.Caveats() {
			y.warnOnce(text)
		}
	}
	c = indexes.Copy{Wanted: y.indexes.copied, Previous: y.indexes.copied, Replace: true, Origin: found.Origin}
	if listed { // Otherwise the target keeps what it has.
		c.Wanted, err = found.Set.Renumber(databases.Target)
	}
	return c, found.Missing(databases.Target), err
}

// readIndexes asks one primary of clusternode, or all primaries of another server.
func (y *Syncer) readIndexes() (all indexes.Found, listed bool, err error) {
	primaries, err := y.source.primaries(y.ctx)
	if err != nil {
		return all, false, err
	}
	listed = true
	for i, p := range primaries {
		if i > 0 && !all.Foreign {
			break
		}
		err := y.source.each(y.ctx, []string{p.addr}, func(conn *client.Conn) error {
			found, complete, err := indexes.ReadOrSkip(conn)
			if err != nil {
				return err
			}
			listed = listed && complete
			return all.Merge(found)
		})
		if err != nil {
			return all, false, retryable(err)
		}
	}
	return all, listed, nil
}

func (y *Syncer) warnOnce(text string) {
	if !y.indexes.warned[text] {
		y.indexes.warned[text] = true
		y.warn(text)
	}
}

// onPrimary calls f for one primary with slots.
func (y *Syncer) onPrimary(d *side, f func(*client.Conn) error) error {
	all, err := d.primaries(y.ctx)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(p primary) bool { return !p.slots.Has(0) })
	return retryable(d.each(y.ctx, primaryAddrs(all[:1]), f))
}

// checkIndexes refuses to leave out a search index, and to overwrite one of the target without Replace.
func (y *Syncer) checkIndexes(_, targets []syncNode) error {
	c, missing, err := y.sourceIndexes()
	if err != nil {
		return y.o.ExplainSource(err)
	}
	if c.Wanted != nil {
		existing, err := indexes.Read(targets[0].Conn)
		if err != nil {
			return err
		}
		for _, x := range c.Wanted.All() {
			if conflict := c.Conflict(existing, x); conflict != "" && !y.o.Replace {
				return fmt.Errorf("cannot copy the search index %s: %s. Drop that index, or use --replace", indexes.Label(x), conflict)
			}
		}
		refused, err := indexes.Copy{Wanted: c.Wanted, Replace: true, Origin: c.Origin, DryRun: true}.To(targets[0].Conn)
		if err != nil {
			return err
		}
		missing = append(missing, refused...)
	}
	y.indexes.missing = missing
	if err := y.requireIndexes(); err != nil {
		if advice := indexes.AdviseTarget(targets[0].Conn, y.s.Flags); advice != "" {
			return fmt.Errorf("%w%s\nThen run sync again", err, advice) // The caller extends the last line.
		}
		return err
	}
	for _, text := range missing {
		y.report.Warning("The search index " + text + " will not be copied.")
	}
	return nil
}

// syncIndexes gives the target the source's search indexes. One that cannot be copied is tried again until the
// cutover. There final is set: the definitions are always read again, and a missing index is an error.
func (y *Syncer) syncIndexes(final bool) error {
	s := &y.indexes
	due := !s.nextPoll.IsZero() && time.Now().After(s.nextPoll)
	if !s.stale.Swap(false) && !due && !final {
		return nil
	}
	s.nextPoll = time.Time{}
	c, missing, err := y.sourceIndexes()
	if err == nil && (c.Wanted != nil || c.Previous != nil) {
		err = y.onPrimary(y.target.side, func(conn *client.Conn) error {
			refused, err := c.To(conn)
			missing = append(missing, refused...)
			return err
		})
	}
	if err != nil {
		s.stale.Store(true)
		return err
	}
	s.copied = c.Wanted
	y.noteMissingIndexes(missing)
	if final {
		return y.requireIndexes()
	}
	return nil
}

func (y *Syncer) noteMissingIndexes(missing []string) {
	consequence := "Sync keeps trying, and fails instead of cutting over without it."
	if y.o.AllowMissingIndexes {
		consequence = "Sync keeps trying."
	}
	for _, text := range missing {
		y.indexes.nextPoll = time.Now().Add(indexPollInterval)
		if !slices.Contains(y.indexes.missing, text) {
			y.report.Notice("The search index " + text + " is not copied. " + consequence)
		}
	}
	y.indexes.missing = missing
}

// syncDefinitions copies what is not in keys.
func (y *Syncer) syncDefinitions(final bool) error {
	if err := y.syncFunctions(final); err != nil {
		return err
	}
	return y.syncIndexes(final)
}

func (sh *syncShard) IndexesChanged() { sh.y.indexes.stale.Store(true) }

// searchCommand returns the name of a command with which Redis or Valkey changes an index or a dictionary, or "".
func searchCommand(name string) string {
	name = strings.TrimPrefix(name, "_") // as the nodes of a cluster send it to each other
	if strings.HasPrefix(name, "ft.") && catalog.IsEdit(name) {
		return name
	}
	return ""
}

func (a *applier) applySearch(name string, in *commandReader) error {
	a.host.IndexesChanged()
	if !strings.Contains(name, "drop") {
		return nil
	}
	e := catalog.Edit{Name: name, Foreign: true}
	for range min(in.left, 3) {
		word, err := in.word(nil)
		if err != nil {
			return err
		}
		e.Args = append(e.Args, string(word))
	}
	if e.DeletesDocuments() { // Only a new copy is exact.
		return Transient(errors.New("it deletes the documents of an index without naming them"))
	}
	return nil
}
