package replay

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/zeebo/xxh3"

	"clusternode/internal/admin/backup"
	"clusternode/replication"
	"clusternode/server"
)

// maxParts bounds the open files and buffers of one split.
const maxParts = 64

var errOutgrown = errors.New("the batch has outgrown its memory")

// run replays a batch, in parts if necessary, and removes it. group is its only group, or everyUnit if it may have several.
func (j *job) run(b batch, depth int, group unit) error {
	defer b.remove()
	if b.size() == 0 {
		return nil
	}
	limit := j.batchMemory
	if group != everyUnit && j.Memory == 0 {
		limit = math.MaxInt64
	}
	done, err := j.execute(b, limit)
	switch {
	case !errors.Is(err, errOutgrown):
		return err
	case group != everyUnit && j.Standalone:
		return fmt.Errorf("a key, or keys that commands such as RENAME or SORT BY connect, need more than %d bytes: %w", limit, backup.ErrMemory)
	case group != everyUnit:
		return fmt.Errorf("slot %d needs more than %d bytes: %w", group/unitsPerSlot, limit, backup.ErrMemory)
	}
	parts, err := newBatch(j.Dir, int(min(3*b.size()/(2*done)+2, maxParts)))
	if err != nil {
		return err
	}
	defer parts.remove()
	groupOf, err := j.split(b, parts, depth)
	if err != nil {
		return err
	}
	b.remove()
	j.Progress(-done, parts.size()-b.size())
	for i := range parts {
		if groupOf[i] == noUnit {
			j.Progress(parts[i].size, 0)
		} else if err := j.run(parts[i:i+1], depth+1, groupOf[i]); err != nil {
			return err
		}
	}
	return nil
}

// noUnit is the group of a part that has no keys.
const noUnit = everyUnit + 1

// split divides the groups of a batch among parts, differently at each depth. It returns each part's group, as run takes it.
func (j *job) split(b, parts batch, depth int) ([]unit, error) {
	groupOf := slices.Repeat([]unit{noUnit}, len(parts))
	err := b.each(func(r record, in *bufio.Reader) error {
		if err := j.ctx.Err(); err != nil {
			return err
		}
		if r.unit == everyUnit {
			raw := make([]byte, r.size)
			_, err := io.ReadFull(in, raw)
			for _, part := range parts {
				err = errors.Join(err, part.add(record{unit: everyUnit, db: r.db}, raw))
			}
			return err
		}
		root := j.groups.root(r.unit)
		var id [4]byte
		binary.LittleEndian.PutUint32(id[:], uint32(root))
		i := xxh3.HashSeed(id[:], uint64(depth)) % uint64(len(parts))
		if groupOf[i] == noUnit {
			groupOf[i] = root
		} else if groupOf[i] != root {
			groupOf[i] = everyUnit
		}
		return parts[i].copyFrom(r, in)
	})
	if err != nil {
		return nil, err
	}
	return groupOf, parts.finish()
}

// execute replays a batch in a new server and saves its data. It stops with errOutgrown as soon as the data exceeds limit,
// and returns how many bytes of the batch it has read.
func (j *job) execute(b batch, limit int64) (done int64, err error) {
	dir, err := os.MkdirTemp(j.Dir, "batch-")
	if err != nil {
		return 0, err
	}
	n, err := start(j.ctx, "--dir", dir, "--import-mode", "yes", "--rdbchecksum", "no") // Nothing expires in import mode.
	if err != nil {
		return 0, err
	}
	defer n.close()
	replayer := server.NewReplayer(n.server)
	defer replayer.Close()

	var commands []byte
	var memory, reported int64
	apply := func() (err error) {
		memory, err = replayer.Apply(commands)
		commands = commands[:0]
		j.Progress(done-reported, 0)
		reported = done
		if failure := n.log.report().failure; failure != "" {
			return fmt.Errorf("a command failed, so the data would be incomplete: %s", failure)
		}
		if err == nil && memory > limit {
			return errOutgrown
		}
		return errors.Join(err, j.ctx.Err())
	}
	db := 0
	err = b.each(func(r record, in *bufio.Reader) error {
		done += int64(recordHeader + r.size)
		if r.size > bufferSize && memory+2*int64(r.size) > limit { // The command and its value are both in memory.
			j.Progress(done-reported, 0)
			return errOutgrown
		}
		if r.db != db {
			db = r.db
			commands = replication.AppendSelect(commands, db)
		}
		at := len(commands)
		commands = slices.Grow(commands, r.size)[:at+r.size]
		if _, err := io.ReadFull(in, commands[at:]); err != nil {
			return err
		}
		if len(commands) < bufferSize && !r.expands {
			return nil
		}
		if r.size > bufferSize && j.Memory > 0 {
			defer func() { commands = nil }()
		}
		return apply()
	})
	if err == nil {
		err = apply()
	}
	if err != nil {
		return done, err
	}
	out := filepath.Join(dir, "dump.rdb")
	j.files = append(j.files, out)
	return done, n.save(j.ctx, out)
}
