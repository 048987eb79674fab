package appendonly

// syncPolicy is appendfsync, in the order of its words.
type syncPolicy int64

const (
	syncEverySecond syncPolicy = iota
	syncAlways
	syncNever
)

// SetLastCopy says whether the node is a synchronous primary that has lost its replicas. Unless appendfsync is set,
// replies wait for an fsync from the moment that it returns. It does not wait.
func (a *AOF) SetLastCopy(last bool) {
	if a.lastCopy.Swap(last) != last {
		a.wakeWriters()
	}
}

// wakeWriters lets the writers of the AOF and of the default log look at the node's state.
func (a *AOF) wakeWriters() {
	for file := a; file != nil; file = file.standIn.Load() {
		if w := file.Current(); w != nil {
			w.ring()
		}
	}
}

// syncsLastCopy reports whether SetLastCopy overrides the default of appendfsync.
func (a *AOF) syncsLastCopy() bool { return a.node.lastCopy.Load() && !a.settings.sync.Given() }

// configuredPolicy is appendfsync. Only that policy lasts, and can be promised in a proof.
func (a *AOF) configuredPolicy() syncPolicy { return syncPolicy(a.settings.sync.Load()) }

// policy is the one in effect.
func (w *Writer) policy() syncPolicy {
	if w.a.syncsLastCopy() {
		return syncAlways
	}
	return w.a.configuredPolicy()
}

// followPolicy puts a change of SetLastCopy into effect.
func (w *Writer) followPolicy() {
	if last := w.a.syncsLastCopy(); last != w.lastCopy {
		w.lastCopy = last
		w.judge()
	}
}
