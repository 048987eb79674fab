package replay

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"clusternode/internal/admin/backup"
)

// maxParts bounds the buffers of one split.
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
	j.Progress(-done, 0)
	return j.runParts(b, depth, 3*b.size()/(2*max(done, 1))+2)
}

// runParts divides a batch into n parts, and replays each.
func (j *job) runParts(b batch, depth int, n int64) error {
	parts := newBatch(j.Dir, int(min(n, maxParts)))
	defer parts.remove()
	groupOf, err := j.split(b, parts, depth)
	if err != nil {
		return err
	}
	b.remove()
	j.Progress(0, parts.size()-b.size())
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

// partOf first keeps arenas together, and then slots, because each costs memory in every batch that uses it.
func partOf(root unit, depth, parts int) int {
	const arenas = 64 // Slots that are equal modulo this share one; see package keyspace.
	switch slot := root / unitsPerSlot; depth {
	case 0:
		return int(slot%arenas) * parts / arenas
	case 1:
		root = slot
	}
	var id [4]byte
	binary.LittleEndian.PutUint32(id[:], uint32(root))
	return int(xxh3.HashSeed(id[:], uint64(depth)) % uint64(parts))
}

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
		i := partOf(root, depth, len(parts))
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
