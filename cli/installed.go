package cli

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"slices"
	"time"
)

// notInstalled implements --installed-marker. A failed connection alone is not enough, because a deployment tool would
// then remove nodes from a cluster that is only unreachable.
func notInstalled(ctx context.Context, o *options, given arguments) bool {
	if o.installedMarker == "" {
		return false
	}
	if _, err := os.Stat(o.installedMarker); !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	addrs := given.address
	if addrs == nil {
		addrs = o.loaded.addrs()
	}
	accepts := func(addr string) bool {
		dialer := net.Dialer{Timeout: 10 * time.Second}
		conn, err := dialer.DialContext(ctx, "tcp", addr)
		if err == nil {
			conn.Close()
		}
		return err == nil
	}
	return !slices.ContainsFunc(addrs, accepts) && ctx.Err() == nil
}
