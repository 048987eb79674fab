package netx

import (
	"net"
	"time"
)

// KeepAlive applies tcp-keepalive, in seconds, to a TCP or TLS connection. A failure is ignored, as in Redis.
func KeepAlive(nc net.Conn, seconds int64) {
	if t := TCP(nc); t != nil && seconds > 0 {
		_ = t.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: time.Duration(seconds) * time.Second,
			Interval: time.Duration(max(seconds/3, 1)) * time.Second, Count: 3})
	}
}
