package core

import "clusternode/internal/trait"

// Handler executes a command and writes its reply. The caller holds the locks that Spec.Lock
// requests.
type Handler func(c *Ctx)

// Lock specifies which locks the dispatcher holds while a handler runs.
type Lock uint8

const (
	// LockKeys locks the slots of the command's keys, if it has any, in ascending order.
	LockKeys Lock = iota
	// LockScan leaves locking to the handler, which visits one slot at a time with Ctx.Locker.
	// Inside EXEC, it is treated like LockGate.
	LockScan
	// LockGate takes the gate, the global lock that stops all other commands.
	LockGate
)

// Spec declares a command or, in another Spec's Subs, a subcommand. Its exported fields do not
// change at run time.
type Spec struct {
	Name  string // lower case; for a subcommand, without the parent's name
	Arity int    // number of arguments, including the names; -n means at least n
	Flags Flags
	Cats  Categories // explicit ACL categories; Flags imply more, see AllCategories
	// Traits say how tenants, the proxy and pinned databases treat the command.
	Traits trait.Set
	Keys   []KeySpec
	Tips   []string // COMMAND INFO tips
	Lock   Lock
	// FindKeys overrides Keys for commands that key specifications cannot describe. It appends the
	// positions of the keys in args to out, or returns false for a malformed command.
	FindKeys func(args [][]byte, out []KeyPos) ([]KeyPos, bool)
	// FindReplayedKeys replaces FindKeys for a replication stream or an AOF, if earlier releases found other keys.
	FindReplayedKeys func(args [][]byte, out []KeyPos) ([]KeyPos, bool)
	// Cost estimates the duration of a call in nanoseconds. It runs with the locks held and must be
	// cheap. A call that would occupy an event loop for more than a millisecond runs on a worker
	// goroutine instead. If Cost is nil, all calls are assumed to be short.
	Cost func(c *Ctx) int64
	// Element is the index of the argument that the command looks up in a hash, set or sorted set,
	// or 0. Pipelines use it to prefetch from large collections. It is only a hint: options of
	// ZADD, for example, shift the member.
	Element int
	// ElementStep is the distance between such arguments, if there can be several.
	ElementStep int
	// Roams, if not nil, reports whether a call reads keys whose names depend on stored data, as
	// SORT with BY or GET does. Outside cluster mode those keys may be in any slot, so the call
	// runs with LockGate.
	Roams func(args [][]byte) bool
	// Links, if not nil, means that the command also uses the keys that the values of its keys name.
	Links *Links
	// Blocks means that the handler may wait for the disk or another goroutine. It runs on a worker
	// goroutine, outside the keyspace and with no slot locked. Inside EXEC, it is treated like
	// LockGate.
	Blocks bool
	// QueriesDB means that this Blocks handler reads the selected database through an index. Inside
	// EXEC or a script, it locks only the slot of a pinned database.
	QueriesDB bool
	// Tries means that an event loop first runs this LockScan or Blocks handler itself, with a nil
	// Ctx.Locker. If the handler would have to wait, it calls Ctx.GiveUp.
	Tries   bool
	Handler Handler // nil for a container of subcommands, or if NewTable gets the handler by name
	Subs    []*Spec
	// InnerSubs means that Subs only select the handler and the lock. Clients, permissions and
	// statistics see a single command. An unknown subcommand goes to the command's own handler.
	InnerSubs bool
	// OnlyCats means that Flags imply no ACL category, as for some commands of Redis' modules.
	OnlyCats bool

	alias    string // a second name of a subcommand, which COMMAND does not list
	parent   *Spec
	replayed *Spec  // see FindReplayedKeys
	id       int    // index into per-command statistics
	full     string // "config|get"
	// Most commands have a single range of keys, cached here: the positions are first, first+step
	// and so on up to last. A negative last counts from the end. If step is 0, use Keys.
	first, last, step int
	// access returns the flags of a key whose specification has KeyVariable.
	access func(args [][]byte) KeyFlags

	pinned    *Spec // the variant for a pinned (single-slot) database; see In
	slotFlush *Spec // the variant of a flush for a pinned tenant; see Variant
	tenant    *Spec // the variant for a tenant's client; see For
}

// keyAccess has the functions of WithKeyAccess by command name, so that they also apply to a row that a program has
// put in place of a built-in one.
var keyAccess = map[string]func(args [][]byte) KeyFlags{}

// WithKeyAccess completes the row of a command whose key has the flag KeyVariable. access returns the flags that apply
// to a call. It may be called only while the program is initialized.
func WithKeyAccess(access func(args [][]byte) KeyFlags, s *Spec) *Spec {
	keyAccess[s.Name] = access
	return s
}

// WithAlias gives a subcommand a second name, which COMMAND does not list.
func WithAlias(alias string, s *Spec) *Spec {
	s.alias = alias
	return s
}

// LockFor returns the Lock that a call with these arguments needs.
func (s *Spec) LockFor(env *Env, args [][]byte) Lock {
	if s.Roams != nil && env.Cluster == nil && s.Roams(args) {
		return LockGate
	}
	return s.Lock
}

// ID is the spec's index in per-command arrays, below Table.Len().
func (s *Spec) ID() int { return s.id }

// FullName is the name that ACLs and INFO print: "get", "config|get".
func (s *Spec) FullName() string { return s.full }

// Alias is a second name of a subcommand, or "". Both names share permissions and statistics.
func (s *Spec) Alias() string { return s.alias }

// Parent is the container command of a subcommand, else nil.
func (s *Spec) Parent() *Spec { return s.parent }

// ArityOK reports whether argc is a valid number of arguments, including the names.
func (s *Spec) ArityOK(argc int) bool {
	return argc == s.Arity || s.Arity < 0 && argc >= -s.Arity
}

// Is reports whether any of the flags is set.
func (s *Spec) Is(f Flags) bool { return s.Flags&f != 0 }

// Flags are the command flags of COMMAND INFO.
type Flags uint32

const (
	Write Flags = 1 << iota
	ReadOnly
	DenyOOM
	Admin
	PubSub
	NoScript
	Blocking
	Loading
	Stale
	SkipMonitor
	SkipSlowlog
	AskingFlag
	Fast
	NoAuth
	MayReplicate // may be replicated although it is not a write; not in COMMAND INFO
	NoMandatoryKeys
	NoAsyncLoading
	NoMulti
	AllowBusy
	MovableKeys
	Protected // refused unless enable-*-command allows it; not in COMMAND INFO
	Immediate // runs immediately inside MULTI instead of being queued; not in COMMAND INFO
)

// flagNames are the wire names in the order in which COMMAND INFO prints them.
var flagNames = [...]struct {
	bit  Flags
	name string
}{
	{Write, "write"}, {ReadOnly, "readonly"}, {DenyOOM, "denyoom"}, {Admin, "admin"},
	{PubSub, "pubsub"}, {NoScript, "noscript"}, {Blocking, "blocking"}, {Loading, "loading"},
	{Stale, "stale"}, {SkipMonitor, "skip_monitor"}, {SkipSlowlog, "skip_slowlog"},
	{AskingFlag, "asking"}, {Fast, "fast"}, {NoAuth, "no_auth"},
	{NoMandatoryKeys, "no_mandatory_keys"}, {NoAsyncLoading, "no_async_loading"},
	{NoMulti, "no_multi"}, {AllowBusy, "allow_busy"}, {MovableKeys, "movablekeys"},
}

// Names lists the wire names of the flags that are set.
func (f Flags) Names() []string {
	var out []string
	for _, n := range flagNames {
		if f&n.bit != 0 {
			out = append(out, n.name)
		}
	}
	return out
}

// Categories are ACL categories.
type Categories uint32

const (
	CatKeyspace Categories = 1 << iota
	CatRead
	CatWrite
	CatSet
	CatSortedSet
	CatList
	CatHash
	CatString
	CatBitmap
	CatHyperLogLog
	CatGeo
	CatStream
	CatPubSub
	CatAdmin
	CatFast
	CatSlow
	CatBlocking
	CatDangerous
	CatConnection
	CatTransaction
	CatScripting
)

// categoryNames are the wire names, without '@', by bit position. RegisterFamily appends to them.
var categoryNames = []string{
	"keyspace", "read", "write", "set", "sortedset", "list", "hash", "string", "bitmap",
	"hyperloglog", "geo", "stream", "pubsub", "admin", "fast", "slow", "blocking",
	"dangerous", "connection", "transaction", "scripting",
}

// Names lists the wire names of the categories that are set, without '@'.
func (c Categories) Names() []string {
	var out []string
	for i, n := range categoryNames {
		if c&(1<<i) != 0 {
			out = append(out, n)
		}
	}
	return out
}

// AllCategories returns Cats and the categories that the flags imply.
func (s *Spec) AllCategories() Categories {
	c := s.Cats
	if s.OnlyCats {
		return c
	}
	if s.Is(Write) {
		c |= CatWrite
	}
	if s.Is(ReadOnly) && c&CatScripting == 0 {
		c |= CatRead
	}
	if s.Is(Admin) {
		c |= CatAdmin | CatDangerous
	}
	if s.Is(PubSub) {
		c |= CatPubSub
	}
	if s.Is(Blocking) {
		c |= CatBlocking
	}
	if s.Is(Fast) {
		c |= CatFast
	} else {
		c |= CatSlow
	}
	return c
}
