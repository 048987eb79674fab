package sentinel

import (
	"context"
	"errors"
	"net"
	"time"
)

const (
	maxLookups    = 64
	lookupTimeout = 15 * time.Second // long enough to try a second name server
	// startupWait is how long Start waits for the configured host names.
	startupWait = time.Second
)

// resolve looks up a host name and posts the result to the machine.
func (s *Sentinel) resolve(host string) {
	select {
	case s.lookups <- struct{}{}:
	case <-s.ctx.Done():
		return
	}
	ctx, cancel := context.WithTimeout(s.ctx, lookupTimeout)
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	cancel()
	<-s.lookups
	problem := ""
	if dnsErr := (*net.DNSError)(nil); errors.As(err, &dnsErr) {
		problem = dnsErr.Err
		if dnsErr.IsTimeout {
			problem = "timeout"
		}
	} else if err != nil {
		problem = err.Error()
	}
	s.post(func() { s.machine.Resolved(host, ips, problem) })
}

// resolveConfiguredNames runs before the loop. Lookups that take longer than startupWait continue in the background.
func (s *Sentinel) resolveConfiguredNames() {
	names := s.machine.Unresolved()
	for _, host := range names {
		s.tasks.Go(func() { s.resolve(host) })
	}
	timeout := time.After(startupWait)
	for range names {
		select {
		case input := <-s.inputs:
			input()
		case <-timeout:
			return
		}
	}
}
