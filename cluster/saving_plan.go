package cluster

// SavePlan says which changes of nodes.conf a Ready returns as a Save. Rendering the file takes time in proportion to the
// number of nodes, so a driver that would only keep the content for later can have it postponed.
type SavePlan uint8

const (
	// SaveNew returns a Save for any change since the last Ready. It is the default.
	SaveNew SavePlan = iota
	// SaveSynced returns a Save only if it must be synced, and postpones other changes. Every Save includes those.
	SaveSynced
	// SaveAll is like SaveNew, but also returns a Save if changes are postponed.
	SaveAll
)

// PlanSaves applies to all later calls of Ready.
func (m *Machine) PlanSaves(plan SavePlan) { m.saving.plan = plan }

// takeSave reports whether a Ready returns a Save, and clears the request for one.
func (s *savingState) takeSave(work *pendingWork) bool {
	due := work.save && (work.sync || s.plan != SaveSynced) || s.postponed && s.plan == SaveAll
	s.postponed = !due && (s.postponed || work.save)
	work.save = false
	return due
}
