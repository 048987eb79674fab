package replay

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"clusternode/internal/admin/dumpconv"
	"clusternode/replication"
	"clusternode/server"
)

// execution is the replay of one batch. Each of its lanes is a goroutine that executes some of the groups.
type execution struct {
	*job
	batch batch
	node  *node
	limit int64
	lanes int
	done  atomic.Int64 // bytes of the batch
}

// execute replays a batch in a new server and saves its data. It stops with errOutgrown as soon as the data exceeds limit,
// and returns how many bytes of the batch it has executed.
func (j *job) execute(b batch, limit int64) (done int64, err error) {
	home, files := j.Dir.MkdirTemp("batch-")
	large := slices.ContainsFunc(b, func(j *journal) bool { return j.large })
	compress := "no" // It is slow, and matters only if a value could be too long for RESTORE.
	if large || min(limit, b.size()) > dumpconv.DefaultMaxPayload {
		compress = "yes"
	}
	// Nothing expires in import mode.
	n, err := start(j.ctx, files, "--import-mode", "yes", "--rdbchecksum", "no", "--rdbcompression", compress)
	if err != nil {
		return 0, err
	}
	defer n.close()
	e := &execution{job: j, batch: b, node: n, limit: limit, lanes: min(runtime.GOMAXPROCS(0), 4)}
	// FLUSHDB and SWAPDB need one order, and each lane could exceed a bound with a large value of its own.
	if len(j.origins.changed) > 0 || j.Memory > 0 && large {
		e.lanes = 1
	}
	lanes, ctx := errgroup.WithContext(j.ctx)
	for lane := range e.lanes {
		lanes.Go(func() error { return e.runLane(ctx, lane) })
	}
	if err := lanes.Wait(); err != nil {
		return e.done.Load(), err
	}
	j.files = append(j.files, home+dumpPath)
	return e.done.Load(), n.save(j.ctx)
}

// laneOf keeps lanes from sharing slots and, mostly, arenas.
func (e *execution) laneOf(u unit) int {
	if e.lanes == 1 {
		return 0
	}
	return int(e.groups.root(u)/unitsPerSlot) % e.lanes
}

func (e *execution) runLane(ctx context.Context, lane int) error {
	replayer := server.NewReplayer(e.node.server)
	defer replayer.Close()
	var commands []byte
	var memory, pending int64
	apply := func() (err error) {
		memory, err = replayer.Apply(commands)
		if commands = commands[:0]; e.Memory > 0 && cap(commands) > 4*bufferSize {
			commands = nil
		}
		e.done.Add(pending)
		e.Progress(pending, 0)
		pending = 0
		if failure := e.node.log.report().failure; failure != "" {
			return fmt.Errorf("a command failed, so the data would be incomplete: %s", failure)
		}
		if err == nil && memory > e.limit {
			return errOutgrown
		}
		return errors.Join(err, ctx.Err())
	}
	db := 0
	err := e.batch.each(func(r record, in *bufio.Reader) error {
		if e.laneOf(r.unit) != lane {
			_, err := in.Discard(r.size)
			return err
		}
		if r.size > bufferSize && memory+2*int64(r.size) > e.limit { // The command and its value are both in memory.
			return errOutgrown
		}
		if r.db != db {
			db = r.db
			commands = replication.AppendSelect(commands, db)
		}
		pending += int64(recordHeader + r.size)
		at := len(commands)
		commands = slices.Grow(commands, r.size)[:at+r.size]
		if _, err := io.ReadFull(in, commands[at:]); err != nil || len(commands) < bufferSize && !r.expands {
			return err
		}
		return apply()
	})
	if err != nil {
		return err
	}
	return apply()
}
