package cli

import (
	"errors"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// lookAtTarget returns the view of a cluster or of a standalone primary.
func (s *session) lookAtTarget() (*topology.View, error) {
	v, err := s.lookBetweenSteps()
	if reply := client.ErrorReply(err); strings.Contains(reply, "cluster support disabled") || strings.HasPrefix(reply, "ERR unknown command") {
		v, _, err = s.LookSide(s.target(), s.Who) // It refuses a replica and a sentinel.
	}
	// A proxy port can take keys as a standalone server does, but it shows neither tenants nor memory limits.
	if proxy, ok := errors.AsType[*topology.ProxyPortError](err); ok && !s.o.scope.IntoTenant() && (!s.o.dryRun || proxy.Tenant != "") {
		v, _, err = s.LookSide(s.target(), s.Who)
	}
	return v, err
}

// lookBetweenSteps is lookServed, but waits while a step of the autopilot may be why the nodes disagree.
func (s *session) lookBetweenSteps() (v *topology.View, err error) {
	const limit = 10 * time.Second
	_ = s.Await(limit, func() error { // The outcome is in v and err.
		if v != nil {
			v.Close()
		}
		if v, err = s.Look(s.target()); err != nil || !v.Autopilot().Active() || len(v.LostPrimaries()) > 0 {
			return nil
		}
		return v.Disagreement()
	})
	if err != nil {
		return nil, err
	}
	if err := s.served(v); err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}
