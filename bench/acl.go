//go:build linux

package main

import (
	"fmt"
	"strings"

	"clusternode/bench/load"
)

// aclUsers are the rules that the default user gets in turn. The load's keys match the last
// pattern of the restricted one. Checks are the same for the default user as for any other.
var aclUsers = []struct{ name, rules string }{
	{"unrestricted", "+@all ~* &*"},
	{"restricted", "+@read +@write -@dangerous +acl|setuser ~session:* %R~config:* ~key:* &events:*"},
}

// acl measures the server's CPU time per request with and without permission checks.
func (c *config) acl() error {
	rs, err := startAll(c.contenders)
	if err != nil {
		return err
	}
	defer killAll(rs)
	for _, r := range rs {
		if err := r.fill(c.keys, 64); err != nil {
			return err
		}
	}
	for _, call := range [][]string{{"SET", "KEY", strings.Repeat("x", 64)}, {"GET", "KEY"}} {
		for _, pipeline := range []int{1, 16} {
			if err := c.aclCase(rs, call, pipeline); err != nil {
				return err
			}
		}
	}
	return nil
}

// aclCase measures one command as each user.
func (c *config) aclCase(rs []*running, call []string, pipeline int) error {
	plan := load.Plan{Conns: c.conns, Pipeline: pipeline, Fill: load.NewCommand(c.keys, false, call...)}
	for _, user := range balanced(aclUsers, c.round) {
		for _, r := range rs {
			if _, err := r.do(strings.Fields("ACL SETUSER default reset on nopass " + user.rules)...); err != nil {
				return err
			}
		}
		s, err := c.alternate(sidesOf(rs, plan), c.each, 0)
		if err != nil {
			return err
		}
		name := fmt.Sprintf("%s, pipeline %d, %s: server CPU", call[0], pipeline, user.name)
		c.report.add(Row{Section: "acl", Case: name, Unit: "us/request", Values: s["server CPU"], Less: true})
	}
	return nil
}
