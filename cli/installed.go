package cli

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"time"

	"clusternode/internal/admin/topology"
)

// notInstalled implements --installed-marker. A failed connection alone is not enough, because a deployment tool would
// then remove nodes from a cluster that is only unreachable.
func (s *session) notInstalled() bool {
	if s.o.installedMarker == "" {
		return false
	}
	if _, err := os.Stat(s.o.installedMarker); !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	addr, err := topology.ParseTarget(s.args[0])
	if err != nil {
		return false
	}
	dialer := net.Dialer{Timeout: 10 * time.Second}
	conn, err := dialer.DialContext(s.Ctx, "tcp", addr)
	if err == nil {
		conn.Close()
	}
	return err != nil && s.Ctx.Err() == nil
}
