package datasync

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// changedSettings are the directives that sync has changed on one side, at most one for each node.
type changedSettings struct {
	name string // of the side
	log  *topology.SettingLog
	warn func(string)

	mu      sync.Mutex         // guards changed
	changed map[string]setting // by address
}

type setting struct{ name, original, runID string }

// set changes a directive until restore is called.
func (s *changedSettings) set(c *client.Conn, runID string, change topology.SettingChange) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed == nil {
		s.changed = map[string]setting{}
	}
	s.changed[c.Addr] = setting{change.Name, change.Original, runID} // It may take effect even if the reply is lost.
	if err := s.log.Record(c, runID, change); err != nil {
		s.warn(err.Error())
	}
	_, err := c.Do("CONFIG", "SET", change.Name, change.Temporary)
	if client.ErrorReply(err) != "" {
		delete(s.changed, c.Addr)
		s.log.Forget(runID, change.Name)
	}
	if err != nil {
		return err
	}
	shown, err := c.ConfigValue(change.Name) // A later run must recognize the value.
	if shown != "" && shown != change.Temporary {
		change.Temporary = shown
		if err := s.log.Record(c, runID, change); err != nil {
			s.warn(err.Error())
		}
	}
	return err
}

// restore fails if a node that answers keeps a changed setting. A node that is down loses the change when it restarts,
// so it only gets a warning.
func (s *changedSettings) restore(ctx context.Context, d *side) (failed error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for addr, old := range s.changed {
		err := persist(func() error {
			return d.each(ctx, []string{addr}, func(c *client.Conn) error {
				_, err := c.DoWithin(probeLimit, "CONFIG", "SET", old.name, old.original)
				return err
			})
		})
		if err == nil {
			s.log.Forget(old.runID, old.name)
			continue
		}
		if old.original == "" {
			old.original = `""`
		}
		err = fmt.Errorf("cannot restore a setting of the %s; run CONFIG SET %s %s on %s: %w", s.name, old.name, old.original, addr, err)
		if client.ErrorReply(err) == "" && d.isDown(addr) {
			s.warn(err.Error())
		} else {
			failed = errors.Join(failed, err)
		}
	}
	clear(s.changed)
	return failed
}
