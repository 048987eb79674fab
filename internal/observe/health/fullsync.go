package health

// FullSync describes the full resynchronizations of a node's replicas.
type FullSync struct {
	DiskProblem   string // why the writes for a replica cannot be buffered on disk
	FailedReplica string // a replica that was recently disconnected before it had caught up
	Failure       string // why
}

func (s FullSync) judge(l *findings) {
	if s.DiskProblem != "" {
		l.add(NoDiskBuffer, "", "cannot buffer writes on disk for a replica's full resynchronization (%s). They stay in memory, up to "+
			"client-output-buffer-limit. Free or repair its disk, or raise repl-disk-buffer-limit.", s.DiskProblem)
	}
	if s.Failure != "" {
		l.add(SyncFailed, "", "ended the full resynchronization of replica %s because %s. The replica starts over. "+
			"If this repeats, remove that cause or reduce the write rate.", s.FailedReplica, s.Failure)
	}
}
