package difftest

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/testing/testserver"
)

// pinnedDB is the database that both servers use when ours is reached through the proxy.
const pinnedDB = "1"

// StartProxied starts a standalone oracle, and a cluster of two nodes. One has the proxy port, and the other all slots.
func StartProxied(t testserver.TB, ours, oracle testserver.Binary) (*Servers, error) {
	port, err := testserver.FreePorts(1)
	if err != nil {
		return nil, err
	}
	start := func(bin testserver.Binary, more ...string) string {
		return testserver.Start(t, bin, testserver.Options{Args: slices.Concat(options, more)}).Addr
	}
	pinned := []string{"--cluster-enabled", "yes", "--cluster-node-timeout", "60000", "--cluster-databases", "16", "--cluster-pinned-from", pinnedDB}
	owner, entry := start(ours, pinned...), start(ours, append(pinned, "--proxy-port", strconv.Itoa(port))...)
	if err := testserver.Form(testserver.Shards(1), nodeAt(owner), nodeAt(entry)); err != nil {
		return nil, err
	}
	host, _, _ := net.SplitHostPort(owner)
	p := Pair{Ours: net.JoinHostPort(host, strconv.Itoa(port)), Owner: owner, Oracle: start(oracle), Name: oracle.Name}
	v, err := once(p.Ours, "DBSIZE") // the proxy waits for an owner
	if err == nil && v.IsError() {
		err = fmt.Errorf("DBSIZE on %s: %s", p.Ours, v)
	}
	return &Servers{name: oracle.Name, plain: p}, err
}

// once runs a command in pinnedDB on a connection of its own.
func once(addr string, args ...string) (testserver.Value, error) {
	c, err := dial(addr)
	if err != nil {
		return testserver.Value{}, err
	}
	defer c.Close()
	if err := selectPinned(c); err != nil {
		return testserver.Value{}, err
	}
	return c.Do(args...)
}

func selectPinned(c *testserver.Conn) error {
	if v, err := c.Do("SELECT", pinnedDB); err != nil || v.IsError() {
		return fmt.Errorf("SELECT %s: %s %v", pinnedDB, v, err)
	}
	return nil
}

// adminAddr is where the node that has the data takes administrative commands.
func (p Pair) adminAddr() string { return cmp.Or(p.Owner, p.Ours) }

// route says what becomes of a step when ours is reached through the proxy.
type route int

const (
	toProxy route = iota
	toOwner       // the proxy refuses it, but it affects or checks later steps
	leftOut       // the proxy refuses it, or it involves another database
)

func routeOf(args []string, inMulti bool) route {
	if len(args) == 0 {
		return toProxy
	}
	name := strings.ToLower(args[0])
	full := strings.ToLower(strings.Join(args[:min(len(args), 2)], " "))
	switch {
	case full == "config set" || full == "debug digest-value":
		if inMulti {
			return leftOut
		}
		return toOwner
	case name == "select" && len(args) == 2:
		if db, err := strconv.Atoi(args[1]); err == nil && db >= 0 && db < 16 && args[1] != pinnedDB {
			return leftOut
		}
	case slices.Contains([]string{"debug", "move", "swapdb", "migrate"}, name),
		slices.Contains([]string{"config resetstat", "slowlog reset", "latency reset", "client pause", "client unpause"}, full),
		name == "copy" && slices.ContainsFunc(args, func(a string) bool { return strings.EqualFold(a, "db") }),
		inMulti && (full == "client reply" || slices.Contains([]string{"flushall", "cluster", "asking", "readonly", "readwrite"}, name)):
		return leftOut
	}
	return toProxy
}

// stepBesideProxy plays a step that does not go through the proxy.
func (r *run) stepBesideProxy(index int, st Step, how route) (ours testserver.Value, d *Divergence, err error) {
	if how == leftOut {
		return ours, nil, nil
	}
	if ours, err = once(r.pair.Owner, st.Args...); err != nil {
		return ours, nil, err
	}
	oracle, err := once(r.pair.Oracle, st.Args...)
	if why := Compare(ruleOn(r.pair.Name, st.Args), ours, oracle); err == nil && why != "" {
		d = &Divergence{Index: index, Step: st, Why: why, Ours: ours, Oracle: oracle}
	}
	return ours, d, err
}
