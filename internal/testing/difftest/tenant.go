package difftest

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/testing/testserver"
)

// dial connects to "host:port", or to "password@host:port" with a login.
func dial(addr string) (*testserver.Conn, error) {
	c, err := testserver.Dial(addr[strings.IndexByte(addr, '@')+1:])
	if err != nil {
		return nil, err
	}
	if err := logIn(c, addr); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func logIn(c *testserver.Conn, addr string) error {
	password, host, found := strings.Cut(addr, "@")
	if !found {
		return nil
	}
	if v, err := c.Do("AUTH", password); err != nil || v.IsError() {
		return fmt.Errorf("AUTH on %s: %s %v", host, v, err)
	}
	return nil
}

// tenantRouteOf is routeOf for a tenant, which has all its databases but no administration.
func tenantRouteOf(args []string, inMulti bool) route {
	if len(args) == 0 {
		return toProxy
	}
	full := strings.ToLower(strings.Join(args[:min(len(args), 2)], " "))
	switch strings.ToLower(args[0]) {
	case "select", "move", "copy", "flushall":
		return toProxy
	case "xgroup", "xread": // a tenant has the streams of Redis 8.8
		setsEntriesRead := slices.ContainsFunc(args, func(a string) bool { return strings.EqualFold(a, "entriesread") })
		if setsEntriesRead || unbalancedStreams(args) {
			return leftOut
		}
	case "config", "debug", "latency", "pfdebug", "pfselftest", "restore-asking", "cluster":
		return leftOut
	}
	if slices.Contains([]string{"client no-evict", "memory doctor", "memory purge", "memory malloc-stats"}, full) {
		return leftOut
	}
	return routeOf(args, inMulti)
}

// newStreamFields are those that XINFO STREAM has in Redis 8.8, but not in 7.2.
var newStreamFields = []string{"idmp-duration", "idmp-maxsize", "pids-tracked", "iids-tracked", "iids-added", "iids-duplicates", "nacked-count"}

func withoutNewStreamFields(v testserver.Value) testserver.Value {
	all := v.Elems
	v.Elems = all[:0:0]
	for i := 0; i < len(all); i++ {
		if slices.Contains(newStreamFields, all[i].Str) {
			i++ // its value
		} else {
			v.Elems = append(v.Elems, withoutNewStreamFields(all[i]))
		}
	}
	return v
}
