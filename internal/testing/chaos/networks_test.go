//go:build oracle

package chaos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestNetworks draws $NETWORKS networks, with seeds from $SEED upwards. Every step that works with Redis 8.8 or Valkey
// 9.1 must work with clusternode. The peers run only where a step fails, or everywhere with PEERS=1.
func TestNetworks(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	first := fromEnv(t, "SEED", 1)
	for i := range fromEnv(t, "NETWORKS", 12) {
		t.Run(fmt.Sprint("SEED=", first+i), func(t *testing.T) {
			t.Parallel()
			compareNetwork(t, drawNetwork(uint64(first+i)))
		})
	}
}

// TestOrdinaryNetworks requires every step in the deployments that users have most often.
func TestOrdinaryNetworks(t *testing.T) {
	t.Parallel()
	for name, n := range map[string]network{
		"a container per machine": {Containers: 6, SamePrivate: true, Hairpin: true, Moves: "one"},
		"names and new addresses": {IPv6: true, AnnounceHostname: true, Moves: "all"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Empty(t, n.try(t, server(t), ownTool))
		})
	}
}

// TestNetworkWithWrongAddress requires that create names an announced address that nobody reaches.
func TestNetworkWithWrongAddress(t *testing.T) {
	t.Parallel()
	n := network{Containers: 1, AnnounceIP: "private"}
	require.ErrorContains(t, n.try(t, server(t), ownTool)["forms"], "announced cluster bus address 10.192.0.2:16379")
}

const (
	ownTool  = "clusternode"
	redisCLI = "redis-cli"
	// stepLimit bounds the wait for a step. It is short, because many drawn networks cannot work.
	stepLimit = 20 * time.Second
)

// failures holds the errors of the steps that did not work.
type failures map[string]error

var namesAddress = regexp.MustCompile(
	`cannot reach .* at its announced .* address \S+:\d+|reach \S+:\d+ on its .* port`)

func compareNetwork(t *testing.T, n network) {
	t.Logf("%+v", n)
	same, own := n.try(t, server(t), redisCLI), n.try(t, server(t), ownTool)
	t.Logf("clusternode fails at %s with redis-cli, and at %s with its own tool", same, own)
	if refusal := own["forms"]; refusal != nil {
		require.Regexp(t, namesAddress, refusal.Error())
	} else {
		require.NoError(t, own["replicates"], "create has reported success")
	}
	if len(same)+len(own) == 0 && fromEnv(t, "PEERS", 0) == 0 {
		return
	}
	for _, name := range []string{"redis88", "valkey91"} {
		bin, err := testserver.Oracle(name)
		require.NoError(t, err)
		theirs := n.try(t, bin, redisCLI)
		t.Logf("%s fails at %s", name, theirs)
		for _, step := range networkSteps {
			if theirs[step.name] != nil {
				continue
			}
			require.NoError(t, same[step.name], "%s %s", name, step.name)
			if theirs["replicates"] == nil { // otherwise create must refuse
				require.NoError(t, own[step.name], "%s %s, but not after clusternode's create", name, step.name)
			}
		}
	}
}

func (f failures) String() string {
	var names []string
	for _, step := range networkSteps {
		if f[step.name] != nil {
			names = append(names, step.name)
		}
	}
	return fmt.Sprint(names)
}

// networkSteps run in this order. A step is left out, and counts as failed, if the one that it needs has failed.
var networkSteps = []struct {
	name, needs string
	run         func(*trip) error
}{
	{"forms", "", (*trip).form},
	{"replicates", "forms", func(r *trip) error { return r.await(r.replicated) }},
	{"redirects", "forms", func(r *trip) error { return r.await(r.redirected) }},
	{"lists", "forms", func(r *trip) error { return r.await(r.listed) }},
	{"reshards", "redirects", (*trip).reshard},
	{"moves", "replicates", (*trip).move},
	{"fails-over", "replicates", (*trip).failOver},
}

// trip is one run of the steps.
type trip struct {
	*campus
	tool string
}

// try builds the network, and runs the steps with one server and one tool.
func (n network) try(t *testing.T, bin testserver.Binary, tool string) failures {
	var failed failures
	t.Run(bin.Name+","+tool, func(t *testing.T) {
		failed = failures{}
		r := &trip{n.build(t, bin), tool}
		for _, at := range r.seats {
			r.start(at)
		}
		for _, step := range networkSteps {
			err := failed[step.needs]
			if step.name == "fails-over" && err == nil && failed["moves"] != nil {
				err = r.introduceAgain(t)
			}
			if err == nil {
				if err = step.run(r); err != nil {
					t.Logf("%s: %v", step.name, err)
				}
			}
			if err != nil {
				failed[step.name] = err
			}
		}
	})
	require.False(t, t.Failed() || failed == nil, "the steps have not run to their end")
	return failed
}

func (r *trip) start(at *seat) {
	inside := append(host{name: at.namespace}.inside(), r.dns.inside()...)
	at.Server = testserver.Start(r.t, r.Server, testserver.Options{
		Dir: at.dir, Host: r.public(at.machine), Port: at.port, Inside: inside, Args: r.directives(at),
	})
}

// publishNames points the names at the current addresses.
func (r *trip) publishNames() {
	addrs := map[string]string{}
	for _, at := range r.seats {
		addrs[at.name] = r.public(at.machine)
	}
	publish := func() {
		for name, addr := range addrs {
			r.dns.set(name, addr)
		}
	}
	if r.LateNames {
		time.AfterFunc(3*time.Second, publish)
	} else {
		publish()
	}
}

func (r *trip) await(missing func() error) error {
	return poll.Every(200*time.Millisecond, stepLimit).Wait(missing)
}

// run runs a subcommand of the tool on the router.
func (r *trip) run(args ...string) error {
	command, limit := []string{r.Server.Path, "cluster"}, 3*stepLimit
	if r.tool == redisCLI { // it waits without end for nodes that cannot join
		clients := testserver.Tools("redis-cli")
		if len(clients) == 0 {
			r.t.Fatalf("redis-cli is missing")
		}
		command, limit = []string{clients[0], "--cluster"}, stepLimit
		for i := range args {
			args[i] = strings.NewReplacer("--", "--cluster-", "[", "", "]", "").Replace(args[i])
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	command = slices.Concat(r.dns.inside(), command, args)
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+r.dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		unwrapped := strings.Join(strings.Fields(string(out)), " ")
		return fmt.Errorf("%w: %s", err, unwrapped)
	}
	return nil
}

// ask sends a command to an address, as a client on the router would. An error reply is no error.
func (r *trip) ask(host, port string, args ...string) (reply, error) {
	if addrs := r.dns.lookup(host); len(addrs) > 0 {
		host = addrs[0].String()
	} else if net.ParseIP(host) == nil {
		return reply{}, fmt.Errorf("%q does not resolve", host)
	}
	conn, err := testserver.DialWithin(net.JoinHostPort(host, port), answerTime)
	if err != nil {
		return reply{}, err
	}
	defer conn.Close()
	return conn.Do(args...)
}

// text returns a node's reply, or "" if there is none.
func (r *trip) text(at *seat, args ...string) string {
	v, _ := r.ask(r.public(at.machine), strconv.Itoa(at.port), args...)
	return v.Str
}

func (r *trip) each(check func(*seat) error) error {
	for _, at := range r.seats {
		if at.Server == nil {
			continue
		}
		if err := check(at); err != nil {
			return fmt.Errorf("%s: %w", at.name, err)
		}
	}
	return nil
}

func (r *trip) form() error {
	r.publishNames()
	args := []string{"create"}
	for _, at := range r.seats {
		args = append(args, r.endpoint(at))
	}
	if err := r.run(append(args, "--replicas", "1", "--yes")...); err != nil {
		return err
	}
	return r.await(r.connected)
}

func (r *trip) connected() error {
	return r.each(func(at *seat) error {
		nodes := r.text(at, "CLUSTER", "NODES")
		if strings.Count(nodes, " connected") != networkNodes || strings.Contains(nodes, "fail") ||
			!strings.Contains(r.text(at, "CLUSTER", "INFO"), "cluster_state:ok") {
			return fmt.Errorf("not connected to all:\n%s", nodes)
		}
		return nil
	})
}

func (r *trip) withInfo(field string) []*seat {
	return slices.DeleteFunc(slices.Clone(r.seats), func(at *seat) bool {
		return at.Server == nil || !strings.Contains(r.text(at, "INFO", "replication"), field)
	})
}

func (r *trip) replicated() error {
	if linked := len(r.withInfo("master_link_status:up")); linked != networkNodes/2 {
		return fmt.Errorf("%d replicas are linked", linked)
	}
	return nil
}

// follow sends a command to a node, and follows one redirection.
func (r *trip) follow(at *seat, want string, args ...string) error {
	v, err := r.ask(r.public(at.machine), strconv.Itoa(at.port), args...)
	if words := strings.Fields(v.Str); len(words) == 3 && words[0] == "MOVED" {
		colon := strings.LastIndexByte(words[2], ':')
		v, err = r.ask(words[2][:colon], words[2][colon+1:], args...)
	}
	if err == nil && v.Str != want {
		return fmt.Errorf("%q: %s", args, v.Str)
	}
	return err
}

// networkKeys has a key of each shard. The first is in slot 0.
var networkKeys = []string{"{06S}", "c", "a"}

func (r *trip) redirected() error {
	return r.each(func(at *seat) (err error) {
		for _, key := range networkKeys {
			err = errors.Join(err, r.follow(at, "OK", "SET", key, key))
		}
		return err
	})
}

// listed checks that every address in every node's CLUSTER SLOTS leads to its node.
func (r *trip) listed() error {
	return r.each(func(at *seat) error {
		ranges, err := r.ask(r.public(at.machine), strconv.Itoa(at.port), "CLUSTER", "SLOTS")
		if len(ranges.Elems) < len(networkKeys) {
			return errors.Join(err, errors.New("CLUSTER SLOTS lacks shards"))
		}
		for _, shard := range ranges.Elems {
			for _, node := range shard.Elems[2:] {
				host, port := node.Elems[0].Str, node.Elems[1].Str
				if id, err := r.ask(host, port, "CLUSTER", "MYID"); id.Str != node.Elems[2].Str {
					return fmt.Errorf("%s port %s does not lead to its node: %v", host, port, err)
				}
			}
		}
		return nil
	})
}

// owner returns the primary that has a key's slot, or nil.
func (r *trip) owner(key string) *seat {
	for _, at := range r.withInfo("role:master") {
		if r.text(at, "SET", key, key) == "OK" {
			return at
		}
	}
	return nil
}

func (r *trip) reshard() error {
	key := networkKeys[0]
	from, to := r.owner(key), r.owner(networkKeys[1])
	err := r.run("reshard", r.endpoint(from), "--from", r.text(from, "CLUSTER", "MYID"),
		"--to", r.text(to, "CLUSTER", "MYID"), "--slots", "1", "--yes")
	if err != nil {
		return err
	}
	return r.await(func() error {
		if got := r.text(to, "GET", key); got != key {
			return fmt.Errorf("the target replies %q", got)
		}
		return nil
	})
}

// introduceAgain follows the advice of check for nodes that have not found each other at their new addresses.
func (r *trip) introduceAgain(t *testing.T) error {
	first := r.seats[0]
	if r.tool == ownTool {
		require.ErrorContains(t, r.run("check", r.endpoint(first)), "CLUSTER MEET")
	}
	for _, at := range r.seats[1:] {
		r.text(first, "CLUSTER", "MEET", r.public(at.machine), strconv.Itoa(at.port), strconv.Itoa(at.port+10000))
	}
	return r.await(r.recovered)
}

func (r *trip) recovered() error { return errors.Join(r.connected(), r.replicated()) }

// move restarts the first machine, or all, with new addresses.
func (r *trip) move() error {
	moving := slices.DeleteFunc(slices.Clone(r.seats), func(at *seat) bool {
		return r.Moves == "one" && at.machine != r.seats[0].machine
	})
	for _, at := range moving {
		at.Crash()
	}
	for _, at := range moving {
		at.machine.last = 3
		r.assign(at.machine)
	}
	r.publishNames()
	for _, at := range moving {
		r.start(at)
	}
	return r.await(r.recovered)
}

func (r *trip) failOver() error {
	key := networkKeys[2]
	var old *seat
	err := r.await(func() error {
		if old = r.owner(key); old == nil {
			return errors.New("the shard has no primary")
		}
		return nil
	})
	if err != nil {
		return err
	}
	time.Sleep(1500 * time.Millisecond) // Redis does not elect a replica whose offset is 0
	old.Crash()
	old.Server = nil
	return r.await(func() error {
		if r.owner(key) == nil {
			return errors.New("no replica has taken over")
		}
		return nil
	})
}
