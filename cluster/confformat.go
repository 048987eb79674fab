package cluster

import (
	"fmt"
	"strconv"
	"strings"
)

// confFormat is the newest version of nodes.conf that this release reads and
// writes. Raise it only for a change that older releases must not
// ignore: they skip unknown variables and address fields.
const confFormat = 5

// formatGuard is the first line in format 2. Redis and the first release skip node-format, but cannot parse this line.
const formatGuard = "needs-fixed-voters"

// pinningGuard does the same in format 3.
const pinningGuard = "needs-pinned-databases"

// confFormat is 2 only with fixed voters, 3 only with pinned databases, 4 only with tenants or search indexes and 5 only
// with regions, so that other clusters can be downgraded.
func (m *Machine) confFormat() int {
	switch {
	case m.doc.regions.Binds():
		return confFormat
	case m.sharing.requires() != 0:
		return 4
	case m.pinned.from > 0:
		return 3
	case m.voters.needsNewFormat():
		return 2
	}
	return 1
}

// checkConfFormat refuses a nodes.conf of a newer format. It runs before the
// file is parsed, so that new syntax is not reported as corruption. A file
// without a version has format 1.
func checkConfFormat(text string) error {
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] != "vars" {
			continue
		}
		for i := 1; i+1 < len(words); i += 2 {
			if words[i] != varFormat {
				continue
			}
			format, err := strconv.ParseUint(words[i+1], 10, 64)
			if err != nil || format == 0 {
				return fmt.Errorf("nodes.conf: %s must be an integer of at least 1, not %.60q", varFormat, words[i+1])
			}
			if format > confFormat {
				return fmt.Errorf("nodes.conf has format version %d, but this release reads only up to version %d: start the node with the newer release that wrote the file", format, confFormat)
			}
		}
	}
	return nil
}
