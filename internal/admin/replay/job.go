package replay

import (
	"cmp"
	"context"
	"fmt"
	"math"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/command/core"
	"clusternode/resp"
	"clusternode/slots"
)

// defaultBatchMemory is the size of a batch if the user sets no bound.
const defaultBatchMemory = 512 << 20

// job is one call of Replay.
type job struct {
	backup.ReplayJob
	ctx         context.Context
	batchMemory int64
	maxValue    int // bounds a command and a DUMP payload

	groups   *groups
	snapshot *journal // recreates the libraries and the used keys of the base
	writes   *journal // the stream's changes of keys that belong to no tenant
	tenants  *journal // its changes of tenants' keys, which FLUSHALL does not undo
	code     *journal // its changes of libraries
	origins  origins
	indexes  indexChanges
	files    []string // the result

	// These fields belong to readStream and readBase.
	db      int
	inMulti bool
	keys    []core.KeyPos
	scratch resp.Writer
	// linking means that the stream has a command that can use the keys that a value links to.
	linking   bool
	converter *dumpconv.Converter
}

// Replay implements backup.Loader.
func (l Loader) Replay(ctx context.Context, what backup.ReplayJob) (files []string, err error) {
	all := newBatch(what.Dir, 4)
	defer all.remove()
	j := &job{
		ReplayJob: what, ctx: ctx, batchMemory: cmp.Or(what.Memory, l.BatchMemory, defaultBatchMemory), maxValue: math.MaxInt / 4,
		groups: new(groups), snapshot: all[0], writes: all[1], tenants: all[2], code: all[3],
		origins: origins{changed: map[int]int{}}, db: what.DB, converter: dumpconv.NewConverter(),
	}
	defer j.converter.Close()
	if what.Memory > 0 {
		j.maxValue = int(min(what.Memory/backup.ValueCopies, int64(j.maxValue)))
	}
	if err := j.readStream(); err != nil {
		return nil, fmt.Errorf("replication stream: %w", err)
	}
	if err := j.readBase(); err != nil {
		return nil, fmt.Errorf("base snapshot: %w", err)
	}
	if err := all.finish(); err != nil {
		return nil, err
	}
	j.Progress(0, all.size())
	j.groups.flatten()
	if j.snapshot.size > 2*j.batchMemory { // An attempt would be wasted.
		err = j.runParts(all, 0, 3*j.snapshot.size/(2*j.batchMemory))
	} else {
		err = j.run(all, 0, everyUnit)
	}
	return j.files, err
}

func (j *job) tooLong(what string) error {
	return fmt.Errorf("%s has more than %d bytes: %w", what, j.maxValue, backup.ErrMemory)
}

// covers reports whether the job includes a database. No command uses the databases of two tenants.
func (j *job) covers(db int) bool { return j.Tenant == nil || *j.Tenant == slots.TenantOf(db) }

// addWrite records a command of the selected database.
func (j *job) addWrite(r record, command []byte) error {
	if r.db = j.db; slots.TenantOf(j.db) != 0 {
		return j.tenants.add(r, command)
	}
	return j.writes.add(r, command)
}
