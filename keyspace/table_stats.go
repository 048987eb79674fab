package keyspace

// TableSize is about how many keys the tables of a database have places for;
// the directories of big partitions count as places.
func (ks *Keyspace) TableSize(db int) int64 {
	d := ks.dbs.get(db)
	if d == nil {
		return 0
	}
	var bytes int64
	for _, sh := range d.allShards() {
		bytes += sh.space.Arena.Stats().Tables
	}
	return bytes / bucketBytes * bucketPlaces
}
