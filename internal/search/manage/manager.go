package manage

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/redislog"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/indexer"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/settings"
	"clusternode/internal/sharedstate/sharing"
)

// Host is what a Manager needs from its server.
type Host interface {
	// AllowsPrefixes reports whether the client may use all keys with these prefixes in its command.
	// A denial is added to ACL LOG if log is set.
	AllowsPrefixes(x *core.Ctx, prefixes []string, use core.KeyFlags, log bool) bool
	// Exclusive runs f under the gate for a handler that Blocks, and replicates its effects.
	// It fails if the node no longer accepts the client's writes.
	Exclusive(x *core.Ctx, f func() error) error
}

// Options are what a Manager is made of.
type Options struct {
	Env      *core.Env // complete only when the node starts
	Log      *redislog.Logger
	Host     Host
	Indexer  *indexer.Indexer
	Fanout   *fanout.Node
	Settings *settings.Settings
	// BuildNothing is for a server that only converts files. It keeps definitions, but cannot answer queries.
	BuildNothing bool
}

// Cursors are the open cursors of a node.
type Cursors interface {
	Cursors(db int, index string) (ofIndex, ofDatabase int)
	DropCursors(db int, index string)
}

// Manager keeps the definitions of a node's indexes.
type Manager struct {
	// Constant once the node serves clients.
	o       Options
	shared  *sharing.Service // nil unless the node is in a cluster
	cursors Cursors          // nil until TrackCursors

	installing sync.Mutex // orders the changes of current and of the indexer
	current    atomic.Pointer[catalog.Set]
	repeats    repeats
	skipped    atomic.Int64
}

// New returns a manager without indexes.
func New(o Options) *Manager {
	m := &Manager{o: o}
	o.Fanout.Register(statisticsService, m.answerStatistics)
	o.Fanout.Register(deleteService, m.answerDelete)
	o.Fanout.Register(hasKeysService, m.answerHasKeys)
	return m
}

// TrackCursors makes FT.INFO count the cursors, and closes those of a dropped index. Call it before the node starts.
func (m *Manager) TrackCursors(c Cursors) { m.cursors = c }

// Handlers returns the handlers that Family lacks.
func (m *Manager) Handlers() map[string]core.Handler {
	handlers := map[string]core.Handler{
		"ft.info": m.handleInfo, "ft._list": m.handleList, "ft.aliaslist": m.handleAliasList, "ft.syndump": m.handleSynDump,
		"ft.dictdump": m.handleDictDump,
		"ft._dump":    func(x *core.Ctx) { x.W.BulkString(m.Indexes().Encode()) },
	}
	for _, spec := range Family.Specs {
		if catalog.IsDictionaryEdit(spec.Name) {
			handlers[spec.Name] = m.handleDictionaryEdit
		} else if catalog.IsEdit(spec.Name) {
			handlers[spec.Name] = m.handleEdit
		}
	}
	return handlers
}

// Indexes returns the current definitions.
func (m *Manager) Indexes() *catalog.Set { return m.current.Load() }

// install makes a set the current one. It never waits for the keyspace, so the caller may hold any of its locks.
func (m *Manager) install(next *catalog.Set) {
	m.installing.Lock()
	defer m.installing.Unlock()
	previous := m.Indexes()
	for _, x := range next.All() {
		if m.o.BuildNothing || previous.Get(x.DB, x.Name) == x {
			continue
		}
		if err := m.o.Indexer.Set(x.DB, x.Definition); err != nil {
			m.o.Indexer.Drop(x.DB, x.Name)
			m.o.Log.Warning("Cannot build the search index %q of database %d: %v", x.Name, x.DB, err)
		}
	}
	m.current.Store(next)
	for _, x := range previous.All() {
		now := next.Get(x.DB, x.Name)
		if now == nil {
			m.o.Indexer.Drop(x.DB, x.Name)
		}
		remains := now == x || now != nil && now.Extends(x.Definition) // one update may drop an index and create another
		if !remains && m.cursors != nil {
			m.cursors.DropCursors(x.DB, x.Name)
		}
	}
}

const errNoPermission = errtext.Wording("NOPERM No permissions to access all keys with the prefixes of the index")

// missingIndex returns the error for an unknown index. Some commands have the exact words of Redis 8.4.
func missingIndex(x *core.Ctx, name string) error {
	switch x.Spec.Name {
	case "ft.search", "ft.aggregate", "ft.hybrid", "ft.profile":
		return errtext.Phrase("No such index %.100s", name)
	case "ft.explain", "ft.explaincli":
		return errtext.Phrase("%.100s: no such index", name)
	case "ft.get":
		return errtext.Wording("Unknown Index name")
	}
	return catalog.NoSuchIndex(name)
}

// Lookup finds an index of the client's database by its name or an alias, if the client may read its keys.
// The error is a complete reply.
func (m *Manager) Lookup(x *core.Ctx, name string) (*catalog.Index, error) {
	index := m.Indexes().Resolve(x.C.DB, name)
	if index == nil {
		return nil, missingIndex(x, name)
	}
	if err := m.permit(x, index.Definition, core.KeyAccess); err != nil {
		return nil, err
	}
	return index, nil
}

func (m *Manager) permit(x *core.Ctx, d *schema.Definition, use core.KeyFlags) error {
	if !m.o.Host.AllowsPrefixes(x, d.Prefixes, use, true) {
		return errNoPermission
	}
	return nil
}

// handleList leaves out the indexes that the client may not read.
func (m *Manager) handleList(x *core.Ctx) {
	var names []string
	for _, index := range m.Indexes().All() {
		if index.DB == x.C.DB && m.o.Host.AllowsPrefixes(x, index.Prefixes, core.KeyAccess, false) {
			names = append(names, index.Name)
		}
	}
	replySet(x, names)
}

func (m *Manager) handleAliasList(x *core.Ctx) {
	name := string(x.Args[1])
	switch index, err := m.Lookup(x, name); {
	case err != nil:
		reply(x, err)
	case index.Name != name:
		reply(x, catalog.NoSuchIndex(name))
	default:
		replySet(x, m.Indexes().Aliases(index))
	}
}

func (m *Manager) handleSynDump(x *core.Ctx) {
	index, err := m.Lookup(x, string(x.Args[1]))
	if err != nil {
		reply(x, err)
		return
	}
	x.W.Map(len(index.Synonyms))
	for _, term := range slices.Sorted(maps.Keys(index.Synonyms)) {
		x.W.BulkString(term)
		x.W.Strings(index.Synonyms[term])
	}
}

func replySet(x *core.Ctx, names []string) {
	x.W.Set(len(names))
	for _, name := range names {
		x.W.BulkString(name)
	}
}

// reply sends OK, or an error that is a complete reply.
func reply(x *core.Ctx, err error) {
	if err != nil {
		x.W.Error(err.Error())
		return
	}
	x.W.OK()
}
