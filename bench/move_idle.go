//go:build linux

package main

import (
	"fmt"
	"strconv"
	"time"
)

// moveIdle measures an atomic slot migration between two nodes without clients. It skips servers that have none.
func (c *config) moveIdle() error {
	s, keys := samples{}, keysOfSlots(movedSlots, c.copiedKeys())
	pairs := make([]*pair, len(c.contenders))
	err := inParallel(len(pairs), func(i int) (err error) {
		if pairs[i], err = startPair(c.contenders[i]); err != nil || pairs[i].atomic == nil {
			return err
		}
		return fillKeys(pairs[i].from.Addr, keys)
	})
	time.Sleep(settle)
	for _, p := range balanced(pairs, c.round) {
		if p == nil {
			continue
		}
		if err == nil && p.atomic != nil {
			err = moveIdleOf(s, p, keys)
		}
		p.kill()
	}
	if err != nil {
		return err
	}
	name := fmt.Sprintf("atomic migration of %d slots with %s of 16+64 B", movedSlots, count(c.copiedKeys()))
	c.report.add(Row{Section: "move-idle", Case: name, Unit: "s", Values: s["time"], Less: true})
	return nil
}

// moveIdleOf is one round of one server.
func moveIdleOf(s samples, p *pair, keys []string) error {
	name := p.from.Binary.Name
	begun := time.Now()
	if err := p.atomic(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	s.add("time", name, time.Since(begun).Seconds())
	v, err := p.to.do("DBSIZE")
	if err == nil && v.Str != strconv.Itoa(len(keys)) {
		err = fmt.Errorf("%s: the target has %s of %d keys", name, v.Str, len(keys))
	}
	return err
}
