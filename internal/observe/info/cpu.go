package info

import (
	"clusternode/internal/sys/osproc"
	"clusternode/metrics"
)

// cpuSection is INFO cpu. Redis executes commands on its main thread, so the *_main_thread fields are the sum over
// the event loops.
var cpuSection = section{Title: "CPU", Items: []item{
	seconds("used_cpu_sys", func(t *cpuTimes) float64 { return t.sys }).As("cpu_sys_seconds_total"),
	seconds("used_cpu_user", func(t *cpuTimes) float64 { return t.user }).As("cpu_user_seconds_total"),
	seconds("used_cpu_sys_children", func(t *cpuTimes) float64 { return t.childSys }).
		As("cpu_sys_children_seconds_total"),
	seconds("used_cpu_user_children", func(t *cpuTimes) float64 { return t.childUser }).
		As("cpu_user_children_seconds_total"),
	seconds("used_cpu_sys_main_thread", func(t *cpuTimes) float64 { return t.loops.Sys }).
		When((*sample).hasLoops).As("cpu_sys_main_thread_seconds_total"),
	seconds("used_cpu_user_main_thread", func(t *cpuTimes) float64 { return t.loops.User }).
		When((*sample).hasLoops).As("cpu_user_main_thread_seconds_total"),
}}

func (s *sample) hasLoops() bool { return s.EventLoops }

// cpuTimes is the CPU time used so far, in seconds.
type cpuTimes struct {
	sys, user, childSys, childUser float64
	loops                          osproc.ThreadTime
}

func (s *sample) cpu() *cpuTimes {
	return s.cache.cpu.get(func() cpuTimes {
		t := cpuTimes{loops: s.Host.LoopTime()} // before the process, whose time must include that of the loops
		t.sys, t.user, t.childSys, t.childUser = osproc.CPUTimes()
		return t
	})
}

// seconds declares a counter of CPU time.
func seconds(name string, read func(t *cpuTimes) float64) *field {
	value := func(s *sample) metrics.Value { return metrics.Float(read(s.cpu()), 6) }
	return metrics.Of(name, metrics.Count, value).In(metrics.Seconds)
}
