package datasync

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/indexes"
	"clusternode/internal/search/catalog"
)

// indexPollInterval is the time between two looks at the search indexes of clusternode. In a cluster, their
// changes are not in the replication stream.
const indexPollInterval = 2 * time.Second

// indexCopy is the state of the search indexes. Like function libraries, they are compared and not replayed.
type indexCopy struct {
	stale atomic.Bool

	// Only the main loop uses these.
	copied   *catalog.Set // with the target's database numbers
	nextPoll time.Time    // zero unless the source must be polled
	warned   map[string]bool
}

// sourceIndexes returns the copy that the target needs, and warns of what it lacks.
func (y *Syncer) sourceIndexes() (c indexes.Copy, err error) {
	var found indexes.Found
	err = y.onPrimary(y.source, func(conn *client.Conn) (err error) {
		found, err = indexes.Read(conn)
		return err
	})
	if err != nil {
		return c, err
	}
	if found.HasSearch && !found.Foreign {
		y.indexes.nextPoll = time.Now().Add(indexPollInterval)
	}
	databases := y.target.accepts.Layout.Databases
	if _, copied := databases.Target(0); copied {
		y.warnOfForeignIndexes(found)
	}
	wanted, err := found.Set.Renumber(databases.Target)
	return indexes.Copy{Wanted: wanted, Previous: y.indexes.copied, Replace: true, Foreign: found.Foreign}, err
}

func (y *Syncer) warnOfForeignIndexes(found indexes.Found) {
	for _, name := range slices.Sorted(maps.Keys(found.Unsupported)) {
		y.warnOnce(fmt.Sprintf("The search index %.100q is not copied: %s. Create it on the target with FT.CREATE.", name, found.Unsupported[name]))
	}
	if found.AliasesUnknown {
		y.warnOnce("The source cannot list the aliases of its search indexes. If it has any, add them on the target with FT.ALIASADD.")
	}
	if found.Foreign && found.Set != nil {
		y.warnOnce("Search indexes are copied as FT.INFO shows them, which may omit EF_RUNTIME, EPSILON, PHONETIC and TEMPORARY.")
		y.warnOnce("The source cannot list its dictionaries for spell checking. If it has any, copy them with FT.DICTDUMP and FT.DICTADD.")
	}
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

// checkIndexes refuses to overwrite the target's search indexes without Replace.
func (y *Syncer) checkIndexes(_, targets []syncNode) error {
	c, err := y.sourceIndexes()
	if err != nil || c.Wanted == nil {
		return y.o.ExplainSource(err)
	}
	existing, err := indexes.Read(targets[0].Conn)
	if err != nil || y.o.Replace {
		return err
	}
	for _, x := range c.Wanted.All() {
		if conflict := c.Conflict(existing, x); conflict != "" {
			return fmt.Errorf("cannot copy the search index %s: %s. Drop that index, or use --replace", indexes.Label(x), conflict)
		}
	}
	return nil
}

// syncIndexes gives the target the source's search indexes. One that the target refuses does not stop the
// sync, and is tried again.
func (y *Syncer) syncIndexes(final bool) error {
	s := &y.indexes
	due := !s.nextPoll.IsZero() && time.Now().After(s.nextPoll)
	if !s.stale.Swap(false) && !due && !final {
		return nil
	}
	s.nextPoll = time.Time{}
	var leftOut []string
	c, err := y.sourceIndexes()
	if err == nil && (c.Wanted != nil || c.Previous != nil) {
		err = y.onPrimary(y.target.side, func(conn *client.Conn) (err error) {
			leftOut, err = c.To(conn)
			return err
		})
	}
	if err != nil {
		s.stale.Store(true)
		return err
	}
	s.copied = c.Wanted
	for _, text := range leftOut {
		s.nextPoll = time.Now().Add(indexPollInterval)
		y.warnOnce("The target has refused the search index " + text + ". Sync keeps trying; check FT._LIST before you switch the clients.")
	}
	return nil
}

// syncDefinitions copies what is not in keys.
func (y *Syncer) syncDefinitions(final bool) error {
	if err := y.syncFunctions(final); err != nil {
		return err
	}
	return y.syncIndexes(final)
}

func (sh *syncShard) IndexesChanged() { sh.y.indexes.stale.Store(true) }

// searchCommand returns the name of a command with which Redis changes an index or a dictionary, or "".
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
