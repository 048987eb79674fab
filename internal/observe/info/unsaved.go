package info

import (
	"strings"

	"clusternode/metrics"
)

// unsavedSection reads the configuration files, so it is printed only on request and has no Prometheus series.
var unsavedSection = section{Title: "Unsaved", Shown: metrics.ByName, Items: []item{
	text("unsaved_users", func(s *sample) string { return strings.Join(s.Host.UnsavedUsers(), " ") }).
		Saying("The local users that ACL commands have changed, and that a restart would change back."),
	text("unsaved_settings", func(s *sample) string { return strings.Join(s.Config.Unsaved(), " ") }).
		Saying("The directives that CONFIG SET has changed, and that a restart would change back."),
}}
