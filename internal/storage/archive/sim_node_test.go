package archive

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math"
	"os"
	"slices"
	"strconv"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/appendonly"
	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/storage/archive/spool"
	"clusternode/replication"
	"clusternode/slots"
)

// simData has a hash of all writes for each quarter of the slots.
type simData [4]uint64

func quarter(i int) *slots.Set {
	set := new(slots.Set)
	set.AddRange(slots.Range{First: slots.Slot(i * slots.Count / 4), Last: slots.Slot((i+1)*slots.Count/4 - 1)})
	return set
}

// simCommands splits a stream, whose commands all have one argument.
func simCommands(stream []byte) (commands [][]byte) {
	for lines := range slices.Chunk(slices.Collect(bytes.Lines(stream)), 5) {
		commands = append(commands, bytes.Join(lines, nil))
	}
	return commands
}

const simWrite = simWriteHeader + "%d %d %016x\r\n"

const simWriteHeader = "*2\r\n$4\r\nHASH\r\n$20\r\n"

func (d *simData) apply(command []byte) {
	if _, isMark := pingArgument(command); isMark {
		return
	}
	// fmt.Sscanf would take an eighth of the simulation's time.
	argument, ok := bytes.CutPrefix(command, []byte(simWriteHeader))
	if !ok || len(argument) != 22 {
		panic(fmt.Sprintf("%q is not a write", command))
	}
	i, factor := argument[0]-'0', uint64(argument[2]-'0')
	value, err := strconv.ParseUint(string(argument[4:20]), 16, 64)
	if err != nil {
		panic(fmt.Sprintf("%q: %v", command, err))
	}
	d[i] = d[i]*factor + value
}

// simAOF is the base and the later commands.
type simAOF struct {
	base     simData
	commands []appendonly.Command
	id       string // at its end, like offset
	offset   int64
	modified time.Time
}

func (f simAOF) Modified() time.Time { return f.modified }
func (f simAOF) Close()              {}

func (f simAOF) From(offset int64) iter.Seq2[appendonly.Command, error] {
	return func(yield func(appendonly.Command, error) bool) {
		for _, c := range f.commands {
			if c.Offset >= offset && !yield(c, nil) {
				return
			}
		}
	}
}

// simNode stands for the server around a driver.
type simNode struct {
	*sim
	shard *simShard
	name  string

	// Its disk.
	aof      simAOF
	saved    saved
	spoolDir string

	*simProcess // nil while it is down
}

type simProcess struct {
	driver
	data      simData
	repl      machine.Stream
	aofCursor *replication.Cursor
	commit    atomic.Int64
	undecided *slots.Set
	linked    bool
	woken     bool
	runs      []machine.Run
	upload    func() // of the base in progress, or nil
	canceled  bool

	unconfirmed bool
}

func (n *simNode) up() bool { return n.simProcess != nil }

func (n *simNode) start(replica bool) {
	p := &simProcess{data: n.aof.base, repl: machine.Stream{Replica: replica, ID: n.aof.id}}
	n.simProcess = p
	file := new(loadedAOF)
	for _, c := range n.aof.commands {
		p.data.apply(c.Bytes)
		if file.scan(c) && n.readsAOF {
			file.tail = n.aof
		}
	}
	o := machine.Options{Clustered: true, URL: "url", Target: "target", State: n.saved.State}
	o.State.Seen, p.repl.Replaced = false, o.State.Replaced || file.replaced
	binary.LittleEndian.PutUint64(o.Seed[:], n.random.Uint64())
	p.stream, p.machine, p.committed, p.other = replication.NewStream(), machine.New(o), p.commit.Load, n.act
	p.seal = func(b *format.Builder, name string, marks []format.Mark) ([]byte, error) {
		return b.Finish(name, marks, nil)
	}
	p.shared = sharedState{id: digest("shared"), encoded: []byte("shared")}
	p.stream.Begin(1 << 20)
	p.stream.Reset(n.aof.offset)
	p.aofCursor, _ = p.stream.CursorAt(n.aof.offset)
	p.queue = spool.Open(spool.Options{Store: n.store, Dir: n.spoolDir, Limit: func() int64 { return 1 << 30 }, Counters: new(spool.Counters)})
	if !n.synchronous {
		p.commit.Store(math.MaxInt64)
	}
	if !replica {
		n.shiftID(n.newReplID())
	}
	synctest.Wait()
	n.decide(func(in *machine.Input) { p.resume(in, n.saved.Stop, file, o, func(err error) { n.t.Error(err) }) })
}

func (n *simNode) shiftID(id string) {
	n.repl.ID, n.repl.PreviousID, n.repl.ChangedAt = id, n.repl.ID, n.stream.Offset()
}

func (n *simNode) stop(clean bool) {
	n.logf("%s stops, clean: %v", n.name, clean)
	if clean {
		n.decide(func(in *machine.Input) { n.saved = saved{State: n.machine.State(in), Stop: n.suspend(n.input)} })
	} else if files, _ := os.ReadDir(n.spoolDir); len(files) > 0 {
		old := n.spoolDir
		n.spoolDir = n.t.TempDir()
		require.NoError(n.t, os.CopyFS(n.spoolDir, os.DirFS(old)))
	}
	if n.recorder != nil {
		n.recorder.cancel(context.Canceled)
		<-n.recorder.done
	}
	n.queue.Close(clean)
	n.pin(nil)
	n.aofCursor.Close()
	n.stream.End()
	n.simProcess = nil
}

func (n *simNode) input() *machine.Input {
	in := &machine.Input{Now: time.Now(), Settings: n.settings, Stream: n.repl, Node: machine.Node{
		Serving: !n.repl.Replica, ID: digest(n.name), Shard: n.shard.id, Cluster: digest("cluster"), Epoch: n.shard.epoch, CurrentEpoch: n.epoch,
		ShardOf: func(s slots.Slot) string { return n.owners[int(s)*4/slots.Count].id }, Janitor: n.owners[0] == n.shard,
		Changing: n.undecided, Unconfirmed: n.unconfirmed, Promotion: n.promotion,
	}}
	for i, owner := range n.owners {
		if owner == n.shard && in.Serving {
			in.Slots.Union(quarter(i))
		}
	}
	if r := n.shard.replica; in.Serving && r.up() && r.linked {
		in.Replicas = 1
	}
	n.complete(in)
	return in
}

// decide returns when the recorder and the spool have done all that they can.
func (n *simNode) decide(f func(*machine.Input)) {
	n.mu.Lock()
	f(n.input())
	n.execute()
	n.mu.Unlock()
	n.writeAOF()
	synctest.Wait()
}

func (n *simNode) writeAOF() {
	var stream []byte
	for b := n.aofCursor.Peek(); b != nil; b = n.aofCursor.Peek() {
		stream = append(stream, b...)
		n.aofCursor.Advance(len(b))
	}
	for _, command := range simCommands(stream) {
		f := &n.aof
		f.commands = append(f.commands, appendonly.Command{ID: n.repl.ID, Offset: f.offset, Bytes: command})
		f.id, f.offset, f.modified = n.repl.ID, f.offset+int64(len(command)), time.Now()
	}
}

func (n *simNode) write(i int, factor, value uint64) {
	command := fmt.Appendf(nil, simWrite, i, factor, value)
	n.data.apply(command)
	if n.machine.BranchPending() {
		n.decide(n.machine.Writing)
	}
	n.repl.LastWrite = machine.MarkTime(time.Now())
	n.stream.Append(-1, -1, command)
	n.writeAOF()
}

// replicate connects a replica if necessary, and lets it catch up.
func (n *simNode) replicate(p *simNode) {
	if offset := n.stream.Offset(); !n.linked {
		sameHistory := n.repl.ID == p.repl.ID || n.repl.ID == p.repl.PreviousID && offset <= p.repl.ChangedAt
		c, inBacklog := p.stream.CursorAt(offset)
		if inBacklog {
			c.Close()
		}
		if !sameHistory || !inBacklog {
			n.logf("%s needs a full resynchronization", n.name)
			n.decide(n.machine.CopyStream)
			n.stream.Reset(p.stream.Offset())
			n.aofCursor.Close()
			n.aofCursor, _ = n.stream.CursorAt(n.stream.Offset())
			n.data, n.repl = p.data, machine.Stream{Replica: true, ID: p.repl.ID}
			n.aof = simAOF{base: n.data, id: n.repl.ID, offset: n.stream.Offset()}
		} else if n.repl.ID != p.repl.ID {
			n.shiftID(p.repl.ID)
		}
		n.linked = true
		n.decide(n.machine.HistoryChanged)
	}
	for c := range p.aof.From(n.stream.Offset()) {
		text, _ := pingArgument(c.Bytes)
		if m, ok := machine.ParseMessage(text); ok {
			n.decide(func(in *machine.Input) { n.machine.Received(in, m) })
		}
		n.data.apply(c.Bytes)
		n.stream.AppendRaw(c.Bytes)
	}
	n.writeAOF()
}

func (n *simNode) act(action machine.Action) {
	switch a := action.(type) {
	case machine.Wake:
		n.woken = true
	case machine.SetReplaced:
		n.repl.Replaced = bool(a)
	case machine.Run:
		n.runs = append(n.runs, a)
	case machine.CancelBase:
		n.canceled = true
	case machine.LeaveLineage:
		n.t.Errorf("%s takes itself for a copy", n.name)
	case machine.Log:
		n.logf("%s: %s", n.name, a.Text)
	}
}

func (n *simNode) tick() {
	for n.woken = true; n.woken; {
		n.woken = false
		n.decide(n.machine.Tick)
	}
	if upload := n.upload; upload != nil && (n.canceled || n.store.outage == nil && n.random.IntN(3) == 0) {
		n.upload = nil
		upload()
	}
	runs := n.runs
	n.runs = nil
	for _, r := range runs {
		n.runTask(r)
	}
}

func (n *simNode) runTask(r machine.Run) {
	var result machine.Result
	switch ctx := n.t.Context(); {
	case r.Task == machine.Save:
		n.saved = saved{State: r.State}
	case r.Task == machine.TakeBase:
		n.takeBase(r)
		return
	case n.store.outage != nil:
		n.runs = append(n.runs, r)
		return
	case r.Task == machine.Probe:
		result.StoreIDs, result.Err = probe(ctx, n.store)
	case r.Task == machine.SeekBase:
		result = seekBase(ctx, n.store, r)
	case r.Task == machine.Audit:
		result = audit(ctx, n.store, r)
	case r.Task == machine.Expire:
		_, result.Err = catalog.ApplyRetention(ctx, n.store, r.Header, time.Now(), n.settings.Retention)
	}
	if inOldRegion := n.rival != nil && n.rival.promotion > n.promotion; !inOldRegion || !errors.Is(result.Err, machine.ErrSuperseded) {
		require.NoError(n.t, result.Err)
	}
	n.decide(func(in *machine.Input) { n.machine.Done(in, r, result) })
}

func (n *simNode) takeBase(r machine.Run) {
	content, _ := json.Marshal(n.data)
	base := machine.Base{Offset: n.stream.Offset(), Time: time.Now().UnixMilli(), Size: int64(len(content)), Keys: n.settings.Keys}
	var renewal machine.Renewal
	n.decide(func(in *machine.Input) {
		var ok bool
		renewal, ok = n.machine.BaseBegins(in, r)
		n.canceled = !ok
	})
	put := func(name format.Name, data []byte) {
		require.NoError(n.t, n.store.Put(n.t.Context(), name.String(), data))
	}
	putData := func(name format.Name, content []byte) {
		var b format.Builder
		b.Add(content, format.Snappy)
		data, err := n.seal(&b, name.String(), nil)
		require.NoError(n.t, err)
		put(name, data)
	}
	n.upload = func() {
		if n.canceled {
			n.decide(func(in *machine.Input) { n.machine.Done(in, r, machine.Result{}) })
			return
		}
		name := format.Name{Folder: r.Header.Folder, Kind: format.BaseManifest, ID: digest(n.name), Offset: base.Offset}
		putData(name.Part(0), content)
		if renewal.Shared {
			putData(format.Name{Folder: name.Folder, Kind: format.SharedState, ID: n.shared.id}, n.shared.encoded)
		}
		if l := renewal.Layout; l != nil {
			put(l.Name(), format.EncodeManifest(l.Name(), l))
		}
		put(name, format.EncodeManifest(name, &format.Base{Time: base.Time, Size: base.Size}))
		n.decide(func(in *machine.Input) { n.machine.Done(in, r, machine.Result{Base: base}) })
	}
}
