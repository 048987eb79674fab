package datasync

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/admin/keyspec"
	"clusternode/internal/netx"
	"clusternode/slots"
)

const (
	// outageLimit is how long a shard of the source or the target may be unavailable.
	outageLimit = 5 * time.Minute
	// retryInterval is the time between attempts to connect.
	retryInterval = 200 * time.Millisecond
	// maxFailedCopies is how many copies in a row may fail before they have caught up.
	maxFailedCopies = 8
)

// AllDatabases stands for every database in [Host.Clear].
const AllDatabases = -1

// Host is what a Shard needs from its user. Errors marked with [Transient] are retried.
type Host interface {
	// DialSource returns an authenticated connection to the shard's current primary. The host may close it to make
	// the shard reconnect.
	DialSource(ctx context.Context) (*client.Conn, SourceNode, error)
	// DialReader returns another connection to a node of the source.
	DialReader(ctx context.Context, addr string) (*client.Conn, error)
	// DialWatcher is DialReader that also turns on keyspace notifications, if the user has asked for that.
	DialWatcher(ctx context.Context, node SourceNode) (*client.Conn, error)
	// DialTarget connects to the target's primaries that own the shard's slots, and ensures that no command sent on
	// earlier connections can still run. The host calls abandon if one of them is replaced.
	DialTarget(ctx context.Context, abandon func(error)) ([]Primary, error)
	// Clear deletes the keys of some of the shard's slots from the target. db is a database of the source.
	Clear(ctx context.Context, db int64, only *slots.Set) error
	// Shifted names a key that may get a shifted expiration time. Keys that get one by COPY, MOVE or SWAPDB are not named.
	Shifted(db int64, key []byte, kind TTLKind)
	// CaughtUp says that the current copy has applied all that it has received, for the first time.
	CaughtUp()
	// FunctionsChanged says that the function libraries of the source and the target may differ.
	FunctionsChanged()
	// IndexesChanged says the same of the search indexes.
	IndexesChanged()
	// ChangesLost says that keys may have changed that a scanner will not copy.
	ChangesLost()
	// LeftOut says why a command of the replication stream is not applied. Its keys are copied again.
	LeftOut(command, why string)
	// Notice tells the user about an event that the shard handles.
	Notice(text string)
	// Differs reports a key that may differ on the target. It is called concurrently.
	Differs(why Difference, key []byte)
}

// SourceNode identifies a primary of the source. A managed service may withhold the IDs.
type SourceNode struct{ Addr, RunID, ReplicationID string }

// Primary is a connection to a primary of the target.
type Primary struct {
	Addr  string
	Slots *slots.Set
	Conn  net.Conn

	sending func(name string) // is told of each command; may be nil
}

// Target describes what the target's nodes accept. All shards share it.
type Target struct {
	// ImportMode says that the nodes expire nothing by themselves.
	ImportMode bool
	// WholeValues says that they get only whole values, so it does no harm if they expire keys by themselves.
	WholeValues bool
	// Commands are those that they have.
	Commands keyspec.Table
	// MaxArgument is proto-max-bulk-len.
	MaxArgument int64
	// Versions are the accepted versions of DUMP payloads.
	Versions []int
	// Converter encodes other payloads in one of the Versions. It is used with converting held.
	Converter *dumpconv.Converter
	// Layout says where the keys go.
	Layout Layout
	// Standalone says that the target is not a cluster.
	Standalone bool

	converting sync.Mutex // also bounds the memory of conversions
	fieldTTLs  atomic.Bool
}

func (t *Target) has(command string) bool {
	return t.Commands[command] != nil
}

// State is what a shard is doing.
type State string

// The states of a shard.
const (
	Connecting State = "connecting"
	Copying    State = "copying"
	Streaming  State = "streaming"
)

// Status is the progress of a shard.
type Status struct {
	Source        string // address of the primary
	ReplicationID string
	Copies        int   // full copies begun
	Keys          int64 // sent by the current copy
	Start         int64 // replication offset of its snapshot
	Received      int64 // replication offset received
	Applied       int64 // replication offset that the target has confirmed; 0 until the snapshot is applied
	DB            int64 // that the stream has selected at Applied
	Writes        int64 // commands up to Applied that changed data
	Pending       int64 // keys that must be copied again
	DelayedBytes  int64 // of the large values among them

	connected, copied bool
}

// State returns what the shard is doing.
func (s Status) State() State {
	switch {
	case !s.connected:
		return Connecting
	case !s.copied:
		return Copying
	}
	return Streaming
}

// Shard synchronizes one shard of the source.
type Shard struct {
	host   Host
	slots  *slots.Set
	source *Source
	target *Target

	throttle throttle
	ending   atomic.Bool // the last copies after an interrupt have begun
	jobs     chan job

	// Only the current copy uses these.
	dirty    bool  // the target may have keys in the slots
	caughtUp bool  // the copy has applied all that was received, at least once
	granted  *feed // a full resynchronization that the previous copy was offered

	inexact inexactKeys
	refused map[string]bool // commands that the target has not understood

	mu     sync.Mutex // guards status
	status Status
}

// NewShard returns the shard with the given slots. With replace, the first copy deletes the target's keys in them.
func NewShard(host Host, owned *slots.Set, source *Source, target *Target, replace bool) *Shard {
	return &Shard{
		host: host, slots: owned, source: source, target: target, dirty: replace,
		throttle: throttle{rate: source.Rate}, jobs: make(chan job), refused: map[string]bool{},
	}
}

// Status may be called at any time.
func (s *Shard) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

func (s *Shard) update(change func(*Status)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.status)
}

// Run synchronizes the shard. It returns nil when ctx ends, and otherwise the reason why it cannot continue.
func (s *Shard) Run(ctx context.Context) error {
	defer func() {
		if s.granted != nil {
			s.granted.wire.Conn().Close()
		}
	}()
	for failed := 0; ; failed++ {
		s.caughtUp = false
		err := s.learnRefusal(s.copy(ctx))
		if s.caughtUp {
			failed = 0
		}
		switch {
		case ctx.Err() != nil:
			return nil
		case !IsTransient(err):
			return err
		case failed >= maxFailedCopies:
			return fmt.Errorf("%d copies in a row failed, the last because: %v", failed+1, err)
		}
		s.update(func(st *Status) { st.connected, st.copied, st.Start, st.Applied = false, false, st.Received, 0 })
		s.host.Notice(fmt.Sprintf("copying the shard again: %v", err))
		netx.Sleep(ctx.Done(), time.Duration(failed)*time.Second)
	}
}

// learnRefusal makes the next copy leave out the commands that the target has not understood. It is too late for this
// copy, because later commands may have read their keys.
func (s *Shard) learnRefusal(err error) error {
	var form refusedForm
	if s.source.Method != PSYNC || !errors.As(err, &form) {
		return err
	}
	known := len(s.refused)
	for _, name := range form.commands {
		s.refused[strings.ToLower(name)] = true
	}
	if len(s.refused) == known {
		return fmt.Errorf("%w; --method scan copies keys instead of commands", err)
	}
	return Transient(err)
}

// copy makes a full copy and applies the stream after it, until an error occurs.
func (s *Shard) copy(ctx context.Context) error {
	ctx, abandon := context.WithCancelCause(ctx)
	defer abandon(nil)
	var primaries []Primary
	err := s.retry(ctx, "target", func() (err error) {
		primaries, err = s.host.DialTarget(ctx, abandon)
		return err
	})
	if err != nil {
		return err
	}
	out := newRouter(ctx, abandon, s.host.Differs, s.slots, primaries)
	defer out.close()
	out.layout, out.stale.limit = s.target.Layout, s.source.changeLimit()
	a := &applier{Shard: s, ctx: ctx, out: out}
	defer a.close()
	if s.source.Method == Scan {
		abandon(a.runScan())
		return context.Cause(ctx)
	}

	in := &receiver{Shard: s, snapshot: newSpool(ctx), stream: newSpool(ctx)}
	defer in.snapshot.close()
	defer in.stream.close()
	var receiving sync.WaitGroup
	receiving.Go(func() { abandon(in.run(ctx)) })
	abandon(a.run(in))
	receiving.Wait()
	return context.Cause(ctx)
}

// retry calls connect until it succeeds, or its error is not transient.
func (s *Shard) retry(ctx context.Context, side string, connect func() error) error {
	began, told := time.Now(), false
	for {
		err := connect()
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case !IsTransient(err):
			return err
		case time.Since(began) > outageLimit:
			return fmt.Errorf("the %s has been unavailable for %v: %v", side, outageLimit, err)
		case !told:
			s.host.Notice(fmt.Sprintf("waiting for the %s: %v", side, err))
			told = true
		}
		netx.Sleep(ctx.Done(), retryInterval)
	}
}
