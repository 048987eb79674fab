package monitor

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCatchingUpReplicaIsNotPromoted(t *testing.T) {
	const end = 4 * maxCatchUpLag
	for name, c := range map[string]struct {
		buffer, acked, applied int64
		refused                bool
	}{
		"catching up":           {end, 100, 100, true},
		"caught up since":       {end, 100, end, false},
		"its own INFO is older": {end, end, 100, false},
		"ordinary lag":          {0, 100, 100, false},
	} {
		m := deploy(t, 1, threeHosts).sentinels[0].m
		p, r := m.groups[0].primary, m.groups[0].replicas[0]
		var err error
		p.report, err = parseReport(fmt.Sprintf("run_id:%s\r\nrole:master\r\nslave0:ip=%s,port=%d,state=online,offset=%d,lag=0\r\n"+
			"master_replid:%s\r\nmaster_repl_offset:%d\r\nrepl_disk_buffer_size:%d\r\n",
			p.report.runID, r.addr.host, r.addr.port, c.acked, r.report.replID, end, c.buffer))
		require.NoError(t, err)
		r.report.offset = c.applied
		require.Equal(t, c.refused, m.wouldLoseData(r, automatic), name)
	}
}
