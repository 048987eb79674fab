package meminfo

import (
	"fmt"
	"strings"

	"clusternode/metrics"
)

// The words in which MEMORY DOCTOR of Redis begins, that tools look for.
const (
	doctorTooSmall = "Hi Sam, this instance is empty or is using very little memory, my issues detector can't be used in these conditions. Please, leave for your mission on Earth and fill it with some data. The new Sam and I will be back to our programming as soon as I finished rebooting.\n"
	doctorHealthy  = "Hi Sam, I can't find any memory issue in your instance. I can only account for what occurs on this base.\n"
	doctorIssues   = "Sam, I detected a few issues in this Redis instance memory implants:\n\n"
	doctorBye      = "I'm here to keep you safe, Sam. I want to help you.\n"
)

// Below that much memory, figures about its use say nothing.
const doctorLeast = 5 << 20

// memoryTroubles are what may be wrong: each explains it, or returns "" if it is
// not.
var memoryTroubles = []func(m *Usage) string{
	func(m *Usage) string {
		if float64(m.Peak) <= 1.5*float64(m.Total) {
			return ""
		}
		return fmt.Sprintf("Peak memory: usage peaked at %s and is now %s. Unused memory is returned to the operating system within seconds, or immediately with MEMORY PURGE.",
			metrics.Human(m.Peak), metrics.Human(m.Total))
	},
	func(m *Usage) string {
		free := m.pages() - m.blocks()
		if ratio(m.pages(), m.blocks()) <= 1.4 || free < 10<<20 {
			return ""
		}
		return fmt.Sprintf("High fragmentation: allocated pages contain %s of unused space (fragmentation ratio %.2f). Defragmentation runs incrementally in the background. Raise hz to speed it up, or run MEMORY PURGE to complete it now.",
			metrics.Human(free), ratio(m.pages(), m.blocks()))
	},
	func(m *Usage) string {
		if m.SpareBytes < 10<<20 || ratio(m.held(), m.pages()) <= 1.1 {
			return ""
		}
		return fmt.Sprintf("Spare pages: %s of free pages are retained for reuse. MEMORY PURGE returns them to the operating system.", metrics.Human(m.SpareBytes))
	},
	func(m *Usage) string {
		if m.RSS-m.held() < 64<<20 || ratio(m.RSS, m.held()) <= 1.5 {
			return ""
		}
		return fmt.Sprintf("High process overhead: RSS is %s, but keys and tables use only %s. The Go heap has %s of objects and %s mapped. Likely causes are many clients, slow clients or large arguments. Check tot-mem in CLIENT LIST.",
			metrics.Human(m.RSS), metrics.Human(m.held()), metrics.Human(m.GoObjects), metrics.Human(m.GoMapped))
	},
	func(m *Usage) string {
		each := m.Clients / max(m.Connections, 1)
		if each <= 200<<10 {
			return ""
		}
		return fmt.Sprintf("Big client buffers: %s per client on average. Some clients are not reading their replies or are sending very large commands. Check omem and qbuf in CLIENT LIST, and client-output-buffer-limit.",
			metrics.Human(each))
	},
}

// Doctor is the reply of MEMORY DOCTOR: what looks wrong with the use of memory.
func (m *Usage) Doctor() string {
	if m.Total-m.Startup < doctorLeast {
		return doctorTooSmall
	}
	var found []string
	for _, trouble := range memoryTroubles {
		if text := trouble(m); text != "" {
			found = append(found, " * "+text+"\n\n")
		}
	}
	if len(found) == 0 {
		return doctorHealthy
	}
	return doctorIssues + strings.Join(found, "") + doctorBye
}
