package transfer

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"clusternode/cluster"
	clustercmd "clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

// The states of a task that CLUSTER MIGRATION STATUS shares with Redis. A running task shows the state of its migration.
const (
	taskWaiting   = "none"
	taskCompleted = "completed"
	taskFailed    = "failed"
	taskCanceled  = "canceled"
)

// taskStatus is an entry of CLUSTER MIGRATION STATUS.
type taskStatus struct {
	id, slots, source, dest, operation string
	state, lastError                   string
	retries                            int64
	times                              moveTimes
}

// moveTimes are Unix times in milliseconds; 0 means not yet.
type moveTimes struct{ created, started, paused, ended int64 }

// importTask is a CLUSTER MIGRATION IMPORT. Each attempt is a migration whose name is the task's ID.
type importTask struct {
	id    string
	slots slots.Set
	ctx   context.Context // done once no further attempt may start
	stop  context.CancelFunc

	mu     sync.Mutex
	status taskStatus // guarded by mu
}

// update changes the status, unless the task has ended.
func (t *importTask) update(change func(*taskStatus)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.status.times.ended == 0 {
		change(&t.status)
	}
}

func (t *importTask) end(state, why string) {
	t.update(func(s *taskStatus) { s.state, s.lastError, s.times.ended = state, why, time.Now().UnixMilli() })
	t.stop()
}

func (t *importTask) current() taskStatus {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.status
}

func (t *importTask) ended() bool { return t.current().times.ended != 0 }

// importTasks are the running and the remembered tasks of a node.
type importTasks struct {
	turn chan struct{} // holds a value during an attempt: they run one at a time

	mu   sync.Mutex
	list []*importTask // guarded by mu, the oldest first
}

func (ts *importTasks) all() []*importTask {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	return slices.Clone(ts.list)
}

// add appends a task, unless a running one has one of its slots.
func (ts *importTasks) add(t *importTask) (problem string) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for _, other := range ts.list {
		if other.ended() {
			continue
		}
		for r := range t.slots.Ranges() {
			for s := r.First; s <= r.Last; s++ {
				if other.slots.Has(s) {
					var overlap slots.Set
					overlap.AddRange(r)
					return "ERR overlapping import exists for slot range: " + rangesText(&overlap)
				}
			}
		}
	}
	if i := slices.IndexFunc(ts.list, (*importTask).ended); i >= 0 && len(ts.list) >= movesRemembered {
		ts.list = slices.Delete(ts.list, i, i+1)
	}
	ts.list = append(ts.list, t)
	return ""
}

// stopped reports whether a task with this ID was canceled or has ended.
func (ts *importTasks) stopped(id string) bool {
	return slices.ContainsFunc(ts.all(), func(t *importTask) bool { return t.id == id && t.ctx.Err() != nil })
}

// Migration is CLUSTER MIGRATION. It does not wait for anything.
func (s *Slots) Migration(x *core.Ctx) {
	r, problem := clustercmd.ParseMigration(x.Args)
	switch {
	case problem != "":
		x.W.Error(problem)
	case r.Action == clustercmd.MigrationImport:
		s.startImportTask(x, &r.Slots)
	case r.Action == clustercmd.MigrationCancel:
		x.W.Int(int64(s.cancelTasks(&r)))
	default:
		s.replyTasks(x, &r)
	}
}

func (s *Slots) startImportTask(x *core.Ctx, set *slots.Set) {
	v := s.node.View()
	source, err := importSource(v, set)
	if err != nil {
		x.W.Error("ERR " + err.Error())
		return
	}
	t := &importTask{id: replstate.RandomID(), slots: *set}
	t.status = taskStatus{
		id: t.id, slots: rangesText(set), source: source, dest: v.MyID(), operation: "import", state: taskWaiting,
		times: moveTimes{created: time.Now().UnixMilli()},
	}
	t.ctx, t.stop = context.WithCancel(context.Background())
	if problem := s.importTasks.add(t); problem != "" {
		t.stop()
		x.W.Error(problem)
		return
	}
	s.tasks.Go(func() { s.runImportTask(t) })
	x.W.BulkString(t.id)
}

var errAlreadyOwner = errtext.Wording("this node is already the owner of the slot range")

// importSource returns the ID of the one primary that the slots can be imported from.
func importSource(v *cluster.View, set *slots.Set) (string, error) {
	if v.IsReplica() {
		return "", errtext.Wording("only a master can import slots")
	}
	t := v.Table
	owner := t.Owner(firstSlot(set))
	for s := range set.All() {
		switch {
		case t.Owner(s) == slots.NoNode:
			return "", errtext.Phrase("slot %d has no owner", s)
		case t.Owner(s) != owner:
			return "", errtext.Wording("slots belong to different source nodes")
		case t.Importing(s) != slots.NoNode:
			return "", errtext.Phrase("slot %d is being imported with CLUSTER SETSLOT", s)
		}
	}
	if owner == t.Myself() {
		return "", errAlreadyOwner
	}
	return t.Node(owner).ID, nil
}

// cancelTasks cancels tasks and migrations, and returns their number. One whose slots are changing owner is not counted.
func (s *Slots) cancelTasks(r *clustercmd.MigrationRequest) int {
	// Tasks stop first, so that a migration either is in the list below or sees that in Establish.
	tasks := slices.DeleteFunc(s.importTasks.all(), func(t *importTask) bool { return !r.Selects(t.id) || t.ended() })
	for _, t := range tasks {
		t.stop()
	}
	canceled, tooLate := map[string]bool{}, map[string]bool{}
	for _, m := range s.slotMoves.all() {
		switch {
		case !r.Selects(m.name):
		case !m.Over() && s.cancelMigration(m):
			canceled[m.name] = true
		case !m.Over() || m.succeeded():
			tooLate[m.name] = true
		}
	}
	for _, t := range tasks {
		if !tooLate[t.id] {
			t.end(taskCanceled, cancelledByUser)
			canceled[t.id] = true
		}
	}
	return len(canceled)
}

// cancelMigration cancels a migration on either side, and reports whether the slots are certain to stay with the source.
func (s *Slots) cancelMigration(m *SlotMigration) bool {
	if m.out {
		m.cancel()
		state, _ := m.Status()
		return state == moveCancelled
	}
	if imp := m.imp.Load(); imp != nil {
		s.EndImport(imp, cancelledByUser)
		if !imp.finishing.Load() { // finishImport sets this before it checks for the end
			m.enter(moveCancelled, cancelledByUser)
			return true
		}
	}
	return false
}

func (m *SlotMigration) succeeded() bool {
	state, _ := m.Status()
	return state == moveDone
}

// taskStatus describes a migration in the terms of CLUSTER MIGRATION STATUS.
func (m *SlotMigration) taskStatus() taskStatus {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := taskStatus{id: m.name, slots: rangesText(&m.slots), source: m.source, dest: m.target, operation: "import", state: m.state, times: m.times}
	if m.out {
		t.operation = "migrate"
	}
	switch {
	case m.state == moveDone:
		t.state = taskCompleted
	case m.text == cancelledByUser:
		t.state, t.lastError = taskCanceled, m.text
	case m.state == moveFailed:
		t.state, t.lastError = taskFailed, m.text
	}
	return t
}

// taskStatuses lists the selected tasks, the newest first. It includes the migrations that CLUSTER MIGRATESLOTS started.
func (s *Slots) taskStatuses(r *clustercmd.MigrationRequest) []taskStatus {
	byID := map[string]taskStatus{}
	for _, m := range s.slotMoves.all() { // a later attempt replaces an earlier one
		if r.Selects(m.name) {
			byID[m.name] = m.taskStatus()
		}
	}
	for _, t := range s.importTasks.all() {
		if r.Selects(t.id) {
			status := t.current()
			if attempt, ok := byID[t.id]; ok && attempt.times.ended == 0 && status.times.ended == 0 {
				status.state = attempt.state
			}
			byID[t.id] = status
		}
	}
	return slices.SortedFunc(maps.Values(byID), func(a, b taskStatus) int {
		return cmp.Or(cmp.Compare(b.times.created, a.times.created), cmp.Compare(a.id, b.id))
	})
}

func (s *Slots) replyTasks(x *core.Ctx, r *clustercmd.MigrationRequest) {
	text := func(name, value string) {
		x.W.BulkString(name)
		x.W.BulkString(value)
	}
	number := func(name string, value int64) {
		x.W.BulkString(name)
		x.W.Int(value)
	}
	list := s.taskStatuses(r)
	x.W.Array(len(list))
	for _, t := range list {
		var pause int64
		if t.times.paused != 0 {
			pause = max(t.times.ended-t.times.paused, 0)
		}
		x.W.Map(12)
		text("id", t.id)
		text("slots", t.slots)
		text("source", t.source)
		text("dest", t.dest)
		text("operation", t.operation)
		text("state", t.state)
		text("last_error", t.lastError)
		number("retries", t.retries)
		number("create_time", t.times.created)
		number("start_time", t.times.started)
		number("end_time", t.times.ended)
		number("write_pause_ms", pause)
	}
}
