package transfer

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	clustercmd "clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/netx"
	"clusternode/internal/sys/chans"
	"clusternode/resp"
)

// An import task is a client of the source. It starts a migration with CLUSTER SYNCSLOTS EXPORT, and polls it with CLUSTER
// SYNCSLOTS EXPORT-STATE. Both are subcommands of SYNCSLOTS so that masteruser needs no further permission.

const (
	taskPoll = 20 * time.Millisecond
	// Each attempt may send a whole snapshot, so the delay between attempts doubles.
	firstRetryDelay = time.Second
	maxRetryDelay   = time.Minute
)

// NoImport is the error reply to CLUSTER SYNCSLOTS on a connection that imports nothing. Older releases also reply to EXPORT with it.
const NoImport = "ERR No slot import is in progress on this connection"

// runImportTask makes attempts until the slots are here, the task is canceled, or the slots no longer have one source.
func (s *Slots) runImportTask(t *importTask) {
	s.tasks.Go(func() {
		select {
		case <-s.stopping:
			t.stop()
		case <-t.ctx.Done():
		}
	})
	for attempt := 0; t.ctx.Err() == nil; attempt++ {
		s.awaitAttempt(t) // its claim to the slots may still be given up
		source, err := importSource(s.node.View(), &t.slots)
		switch {
		case errors.Is(err, errAlreadyOwner):
			t.end(taskCompleted, "")
			return
		case err != nil:
			t.end(taskCanceled, err.Error())
			return
		}
		if err = s.attemptImport(t, source); err == nil {
			t.end(taskCompleted, "")
			return
		}
		if t.ctx.Err() != nil {
			break
		}
		delay := netx.Backoff(attempt, firstRetryDelay, maxRetryDelay)
		s.log.Warning("The import of slots %s from node %s failed and will be retried in %v: %v", rangesText(&t.slots), source, delay, err)
		t.update(func(status *taskStatus) { status.state, status.lastError = taskFailed, err.Error() })
		if netx.Sleep(t.ctx.Done(), delay) {
			t.update(func(status *taskStatus) { status.retries++ })
		}
	}
	// The cancellation may have come while the slots were changing owner.
	if m := s.awaitAttempt(t); m != nil && m.succeeded() {
		t.end(taskCompleted, "")
	} else {
		t.end(taskCanceled, cancelledByUser)
	}
}

// awaitAttempt waits for the end of the task's last migration, and returns it or nil.
func (s *Slots) awaitAttempt(t *importTask) *SlotMigration {
	m := s.slotMoves.newest(t.id)
	for m != nil && !m.Over() && !chans.IsClosed(s.stopping) {
		time.Sleep(taskPoll)
	}
	return m
}

// attemptImport asks the source to migrate the slots, and waits for the result.
func (s *Slots) attemptImport(t *importTask, source string) error {
	select {
	case s.importTasks.turn <- struct{}{}:
		defer func() { <-s.importTasks.turn }()
	case <-t.ctx.Done():
		return t.ctx.Err()
	}
	t.update(func(status *taskStatus) {
		status.source, status.state, status.times.started = source, "connecting", time.Now().UnixMilli()
	})
	nc, err := s.dial(t.ctx, source, "source")
	if err != nil {
		return err
	}
	defer nc.Close()
	defer context.AfterFunc(t.ctx, func() { nc.Close() })()
	export := []string{"CLUSTER", "SYNCSLOTS", "EXPORT", s.node.View().MyID(), t.id}
	for r := range t.slots.Ranges() {
		export = append(export, strconv.Itoa(int(r.First)), strconv.Itoa(int(r.Last)))
	}
	for _, words := range append(netx.NodeLogin(s.cfg).Commands(), export) {
		if _, err := s.askSource(nc, words...); err != nil {
			return err
		}
	}
	for ; ; time.Sleep(taskPoll) {
		state, err := s.askSource(nc, "CLUSTER", "SYNCSLOTS", "EXPORT-STATE", t.id)
		m := s.slotMoves.newest(t.id)
		over := m == nil || m.Over()
		switch {
		case m != nil && m.succeeded():
			return nil
		case err != nil:
			return err
		case state == moveDone && over:
			return errMoveRefused
		}
	}
}

func (s *Slots) askSource(nc *netx.Conn, words ...string) (string, error) {
	defer s.timeout.Limit(nc)()
	if _, err := nc.Write(netx.AppendCommand(nil, words...)); err != nil {
		return "", errtext.Phrase("The connection to the source was lost: %s", errtext.Cause(err))
	}
	v, err := nc.ReadReply()
	switch {
	case err != nil:
		return "", errtext.Phrase("No reply from the source: %s", errtext.Cause(err))
	case v.Str == NoImport:
		return "", errtext.Wording("The source runs a release without CLUSTER MIGRATION. Upgrade it, or run CLUSTER MIGRATESLOTS on it")
	case v.IsError():
		return "", errtext.Phrase("The source reported an error: %s", safetext.HideArguments(strings.TrimPrefix(v.Str, "ERR ")))
	}
	return v.Str, nil
}

// newest returns the last migration with this name, or nil.
func (t *slotMoves) newest(name string) *SlotMigration {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range slices.Backward(t.list) {
		if m.name == name {
			return m
		}
	}
	return nil
}

// Export is CLUSTER SYNCSLOTS EXPORT target name start end [start end ...]. It succeeds if that migration is running already.
func (s *Slots) Export(x *core.Ctx) {
	if len(x.Args) < 7 || len(x.Args[4]) != moveNameLen {
		x.W.Error(resp.ErrSyntax)
		return
	}
	set, n, problem := core.ParseSlotRanges(x.Args[5:])
	if problem != "" || n != len(x.Args)-5 {
		x.W.Error(resp.ErrSyntax)
		return
	}
	name := resp.Quoted(x.Args[4])
	if m := s.slotMoves.newest(name); m != nil && m.out && !m.Over() {
		x.W.OK()
		return
	}
	s.startMoves(x, []clustercmd.SlotMove{{Slots: set, To: resp.Quoted(x.Args[3])}}, func() string { return name })
}

// ExportState is CLUSTER SYNCSLOTS EXPORT-STATE name. It replies with the state of the migration, or with the error that ended it.
func (s *Slots) ExportState(x *core.Ctx) {
	m := s.slotMoves.newest(string(x.Args[3]))
	if m == nil {
		x.W.Error("ERR No such migration")
		return
	}
	if state, why := m.Status(); state == moveFailed || state == moveCancelled {
		x.W.Error("ERR " + why)
	} else {
		x.W.SimpleString(state)
	}
}
