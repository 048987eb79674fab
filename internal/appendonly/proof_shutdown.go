package appendonly

import (
	"hash/fnv"
	"path/filepath"

	"clusternode/config"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
)

// A member that shuts down records the replication ID and offset beyond which it has acknowledged nothing. That stays
// true for ever, also in a copy, so any data that reaches this position has a proof, whichever file it comes from.

func shutdownIdentity(replID string) uint64 {
	h := fnv.New64a()
	h.Write([]byte("shutdown " + replID))
	return h.Sum64()
}

// ProveShutdown is called after Close, if the node has its data and will acknowledge nothing beyond end.
func (a *AOF) ProveShutdown(end snapshot.FileEnd) {
	p, member := a.boot, a.member()
	if p == nil || member == "" {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	path, record := p.file.path, proofRecord{shutdownIdentity(end.ID), end.Offset, p.loaded.Load().With(member)}
	if err := vfs.Replace(vfs.OS, filepath.Dir(path), path+".tmp", path, record.encode()); err != nil {
		a.log.Warning("Cannot write %s: %v. After the restart, the shard may wait for all its in-sync replicas",
			path, config.Reason(err))
	}
}

// CheckShutdownProof is called when the load at the start has ended at end, whose ID may be "".
func (a *AOF) CheckShutdownProof(end snapshot.FileEnd) {
	p := a.boot
	if p == nil || end.ID == "" {
		return
	}
	content, _ := vfs.ReadFile(vfs.OS, p.file.path, int64(proofBytes)) // most starts have none
	record, ok := parseProofRecord(content)
	if ok && record.identity == shutdownIdentity(end.ID) && end.Offset >= record.offset {
		p.loaded.Store(&record.members)
	}
}
