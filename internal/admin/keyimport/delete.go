package keyimport

import (
	"fmt"
	"slices"

	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
)

// A target that may evict must not get the only copy of a key before all keys have proved to fit. So import copies
// them, looks them up, and only then deletes them on the source.

// deleteImported deletes the source's keys that are identical on the target. It fails if others remain.
func (im *Import) deleteImported() error {
	remaining, example := 0, ""
	deletePage := func(keys []resp.Value) error {
		owned := map[*topology.Node][]resp.Value{}
		for _, k := range keys {
			to := im.ownerOf(k)
			owned[to] = append(owned[to], k)
		}
		for to, keys := range owned {
			for batch := range slices.Chunk(keys, im.o.Pipeline) {
				var left []resp.Value
				err := im.source.Conn.Retry(func() (err error) {
					left, _, err = im.withoutImported(to, batch)
					return err
				})
				if err != nil {
					return err
				}
				if len(left) > 0 {
					remaining += len(left)
					example = fmt.Sprintf("%.200q in database %d", left[0].Str, im.db)
				}
			}
		}
		return nil
	}
	for _, im.db = range im.databases {
		if err := im.source.InDatabase(im.db, func() error { return im.scan(deletePage) }); err != nil {
			return fmt.Errorf("the keys were copied, but some remain on %s: %w\nRun import again to delete them",
				im.source.Addr, err)
		}
	}
	if remaining > 0 {
		return fmt.Errorf("%s stayed on %s, such as %s, because the target now lacks them or has other values\n"+
			"Stop the source's clients, and run import again. With --replace, it overwrites the target's values",
			errtext.Count(remaining, "key"), im.source.Addr, example)
	}
	return nil
}
