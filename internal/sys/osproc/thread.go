package osproc

// ThreadTime is the processor time of a thread, in seconds.
type ThreadTime struct{ Sys, User float64 }

// Plus returns t + o.
func (t ThreadTime) Plus(o ThreadTime) ThreadTime { return ThreadTime{t.Sys + o.Sys, t.User + o.User} }

// Minus returns t - o.
func (t ThreadTime) Minus(o ThreadTime) ThreadTime { return ThreadTime{t.Sys - o.Sys, t.User - o.User} }
