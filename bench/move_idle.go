//go:build linux

package main

import (
	"fmt"
	"strconv"
	"time"
)

// moveIdle measures an atomic slot migration between two nodes without clients. It skips servers that have none.
func (c *config) moveIdle() error {
	s, keys := samples{}, keysOfSlots(movedSlots, c.keys)
	for _, ct := range balanced(c.contenders, c.round) {
		if err := moveIdleOf(s, ct, keys); err != nil {
			return fmt.Errorf("%s: %w", ct.bin.Name, err)
		}
	}
	name := fmt.Sprintf("atomic migration of %d slots with %s of 16+64 B", movedSlots, count(c.keys))
	c.report.add(Row{Section: "move-idle", Case: name, Unit: "s", Values: s["time"], Less: true})
	return nil
}

// moveIdleOf is one round of one server.
func moveIdleOf(s samples, ct contender, keys []string) error {
	p, err := startPair(ct)
	if err != nil {
		return err
	}
	defer p.kill()
	if p.atomic == nil {
		return nil
	}
	if err := fillKeys(p.from.Addr, keys); err != nil {
		return err
	}
	time.Sleep(settle)
	begun := time.Now()
	if err := p.atomic(); err != nil {
		return err
	}
	s.add("time", ct.bin.Name, time.Since(begun).Seconds())
	v, err := p.to.do("DBSIZE")
	if err == nil && v.Str != strconv.Itoa(len(keys)) {
		err = fmt.Errorf("the target has %s of %d keys", v.Str, len(keys))
	}
	return err
}
