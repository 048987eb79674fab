package sentinel

import "fmt"

// Health says why the sentinel could not fail over a primary now, or "" if it could.
func Health(st Status) string {
	if st.Tilt {
		return "the sentinel is in TILT mode"
	}
	if st.SaveError != nil {
		return "cannot save the configuration file: " + st.SaveError.Error()
	}
	for _, p := range st.Primaries {
		if message, ok := checkQuorum(p); !ok {
			return fmt.Sprintf("primary %q: %s", p.Name, message)
		}
	}
	return ""
}

// checkQuorum applies the test of SENTINEL CKQUORUM: a failover needs the quorum and a majority.
func checkQuorum(p PrimaryStatus) (message string, ok bool) {
	if needed := max(p.Quorum, p.Sentinels/2+1); p.UsableSentinels < needed {
		return fmt.Sprintf("NOQUORUM %d usable Sentinels. A failover needs %d", p.UsableSentinels, needed), false
	}
	return fmt.Sprintf("OK %d usable Sentinels. Quorum and failover authorization can be reached", p.UsableSentinels), true
}
