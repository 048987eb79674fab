package member

import "clusternode/internal/datasafety/lineage"

// JudgeCopy is cluster.View.JudgeCopy for the current view.
func (b *Member) JudgeCopy(p lineage.Position) (f lineage.Finding, settled bool) {
	return b.node.View().JudgeCopy(p)
}
