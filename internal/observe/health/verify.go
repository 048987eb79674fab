package health

func (f *Facts) judgeVerification(l *findings) {
	switch {
	case f.Link.Mismatch: // also after a promotion
		l.add(Mismatch, "", "differed from its primary when it was last verified. Either copy may be the wrong one. "+
			"Run 'clusternode cluster verify' to list the keys and to see the repair.")
	case f.Link.Unverified && f.Replica && f.Link.Up:
		l.add(Unverified, "", "has not been verified for three times repl-verify-interval. Check that its primary has the same "+
			"release and setting, and that snapshots leave time for it, or run 'clusternode cluster verify'.")
	}
}
