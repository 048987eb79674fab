package osproc

import (
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// maxProcessors is how many processors a unix.CPUSet has.
const maxProcessors = len(unix.CPUSet{}) * 64

// ParseCPUs reads a list like taskset's: numbers and ranges with an optional
// stride, "0,2,4-7,8-14:2".
func ParseCPUs(list string) (set unix.CPUSet, ok bool) {
	for part := range strings.SplitSeq(list, ",") {
		span, stride, strided := strings.Cut(part, ":")
		first, last, ranged := strings.Cut(span, "-")
		if !ranged {
			last = first
		}
		step := 1
		from, err1 := strconv.Atoi(first)
		to, err2 := strconv.Atoi(last)
		var err3 error
		if strided {
			step, err3 = strconv.Atoi(stride)
		}
		if err1 != nil || err2 != nil || err3 != nil || from < 0 || to < from || to >= maxProcessors || step < 1 || strided && !ranged {
			return set, false
		}
		for cpu := from; cpu <= to; cpu += step {
			set.Set(cpu)
		}
	}
	return set, true
}
