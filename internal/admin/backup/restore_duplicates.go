package backup

import (
	"cmp"
	"fmt"
	"hash/maphash"

	"clusternode/rdb"
)

// duplicateConflict fails if two files have the same key, because the second RESTORE would get BUSYKEY. If the hashes of
// all keys do not fit into memory, each of several passes handles some of them.
func (s *restoreRun) duplicateConflict(dumps []dump, found *surveyed) error {
	if len(dumps) < 2 || dumps[0].slots != nil || dumps[0].replayed { // Backups and archives take each slot from one shard.
		return nil
	}
	s.Note("Checking for keys that are in several files ...")
	const bytesPerKey = 64
	passes := uint64(int64(found.keys[keyWanted])*bytesPerKey/cmp.Or(s.dataMemory, 512<<20) + 1)
	low, high := maphash.MakeSeed(), maphash.MakeSeed()
	fileOf := map[[2]uint64]int{}
	for pass := range passes {
		clear(fileOf)
		for i, d := range dumps {
			err := s.read(d, false, func(_ *rdb.FileReader, it rdb.Item) error {
				db, wanted := found.wants(&d, it)
				hash := [2]uint64{maphash.Bytes(low, it.Name), maphash.Bytes(high, it.Name) + uint64(db)}
				if !wanted || hash[0]%passes != pass {
					return nil
				}
				if first, seen := fileOf[hash]; seen {
					return conflictError{fmt.Errorf("key %.200q is in both %s and %s (BUSYKEY). Keep one file for each shard, or restore them separately with --from FILE",
						it.Name, dumps[first].name, d.name)}
				}
				fileOf[hash] = i
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}
