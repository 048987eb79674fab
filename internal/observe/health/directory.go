package health

// Directory says whether a cluster node was started from a copy of a directory.
type Directory struct {
	RolledBack bool // other nodes know a later state of it
	Blocked    bool // and it has found no node with current data
	Duplicate  bool // another running process has its node ID
}

func (d Directory) judge(l *findings) {
	switch {
	case d.Duplicate:
		l.add(DuplicateID, "", "is refused by the cluster, because another running process has its node ID. Stop the one that was started from a copy. "+
			"If that is the other one, then restart this node.")
	case d.Blocked:
		l.add(RolledBack, "CLUSTER ACCEPTROLLBACK", "was started from an old copy of its directory, and cannot recover by itself. It keeps its data. "+
			"Start any node that is down. To continue with the newest data that is left, run:")
	case d.RolledBack:
		l.add(RolledBack, "", "was started from an old copy of its directory, and does not serve or vote. It recovers by itself if another node has current data.")
	}
}

func (d Directory) notReady() string {
	switch {
	case d.Duplicate:
		return "duplicate_id: another running process has this node's ID"
	case d.RolledBack:
		return "rolled_back: the node was started from an old copy of its directory"
	}
	return ""
}

func (f *Facts) judgeRefusal(l *findings) {
	const keeps = "keeps its data and does not synchronize, because %s. "
	if f.PrimaryWentBack {
		l.add(KeepsData, "CLUSTER FAILOVER TAKEOVER", keeps+"To serve this replica's data, run:", f.Link.Refusal)
	} else {
		l.add(KeepsData, "", keeps+"Assign those slots with clusternode cluster fix.", f.Link.Refusal)
	}
}
