package info

// hotkeysSection is INFO hotkeys; it is empty without a session.
var hotkeysSection = section{Title: "Hotkeys", Items: []item{
	flag("hotkeys-tracking-active", func(s *sample) bool { return s.Hotkeys.Status().Running }).
		When((*sample).hasHotkeys),
	gauge("hotkeys-cmd-cpu-time", func(s *sample) int64 { return s.Hotkeys.Status().Overhead.Milliseconds() }).
		When((*sample).hasHotkeys),
}}

func (s *sample) hasHotkeys() bool { return s.Hotkeys.Status().Exists }
