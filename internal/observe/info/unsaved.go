package info

import (
	"slices"
	"strings"

	"clusternode/metrics"
)

// unsavedSection reads the configuration files, so it is printed only on request and has no Prometheus series.
var unsavedSection = section{Title: "Unsaved", Shown: metrics.ByName, Items: []item{
	text("unsaved_users", func(s *sample) string { return strings.Join(s.Host.UnsavedUsers(), " ") }).
		Saying("The local users that ACL commands have changed, and that a restart would change back."),
	text("unsaved_settings", func(s *sample) string { return strings.Join(s.unsavedSettings(), " ") }).
		Saying("The directives that CONFIG SET has changed, and that a restart would change back."),
}}

// unsavedSettings leaves out a cluster-durability that the cluster has stored, unless the node's files contradict it.
func (s *sample) unsavedSettings() []string {
	return slices.DeleteFunc(s.Config.Unsaved(), func(name string) bool {
		if name != "cluster-durability" || !s.hasClusterBus() || s.durability().Stored.Mode != s.Config.String(name) {
			return false
		}
		next, err := s.Config.Reread()
		return err == nil && next.String(name) == "auto"
	})
}
