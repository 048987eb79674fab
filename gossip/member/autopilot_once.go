package member

// serveOnce implements "cluster-autopilot once", from the file or from CONFIG SET.
func (b *Member) serveOnce() {
	changed := make(chan struct{}, 1)
	b.cfg.Hook("cluster-autopilot", func() error {
		select {
		case changed <- struct{}{}:
		default:
		}
		return nil
	})
	b.tasks.Go(func() {
		for {
			b.recordJoinWhenFormed()
			select {
			case <-changed:
			case <-b.stopping:
				return
			}
		}
	})
}

// recordJoinWhenFormed tries again after a failure, so that the warning ends when an operator has made the file writable
// or has edited it.
func (b *Member) recordJoinWhenFormed() {
	defer b.joinNotRecorded.Store(nil)
	for b.cfg.String("cluster-autopilot") == "once" && b.sleep(gatherEvery) {
		if state := b.node.View().Autopilot().State; state == "forming" || state == "starting" {
			continue
		}
		err := b.cfg.RecordJoin()
		if err == nil {
			b.log.Notice("The cluster has formed. This node now has cluster-autopilot %s.", b.cfg.String("cluster-autopilot"))
			return
		}
		if b.joinNotRecorded.Swap(new(err.Error())) == nil {
			b.log.Warning("The cluster has formed, but cluster-autopilot cannot be changed from once to join: %v", err)
		}
		b.sleep(joinEvery)
	}
}
