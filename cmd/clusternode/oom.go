package main

import (
	"strconv"
	"sync"

	"clusternode/config"
	"clusternode/internal/sys/daemon"
	"clusternode/server"
)

// oomScore keeps the OOM score of the process in step with oom-score-adj and the node's role.
type oomScore struct {
	cfg *config.Config

	mu      sync.Mutex // guards the fields below
	score   daemon.OOMScore
	replica bool
}

// applyOOM puts oom-score-adj into effect now, at CONFIG SET and when the role changes.
func (n *node) applyOOM(s *server.Server) {
	o := &n.oom // it has the score that the process began with
	o.cfg = n.cfg
	n.cfg.HookAll(o.apply, "oom-score-adj", "oom-score-adj-values")
	s.WatchRole(func(replica bool) {
		o.mu.Lock()
		o.replica = replica
		o.mu.Unlock()
		if err := o.apply(); err != nil {
			n.log.Warning("Unable to write oom_score_adj: %v", err)
		}
	})
}

func (o *oomScore) apply() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	values := o.cfg.Strings("oom-score-adj-values") // primary, replica, child process
	text := values[0]
	if o.replica {
		text = values[1]
	}
	value, _ := strconv.Atoi(text) // checked by the directive
	return o.score.Apply(o.cfg.String("oom-score-adj"), value)
}
