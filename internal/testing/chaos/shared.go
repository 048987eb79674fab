package chaos

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// sharingArgs make nodes with fixed voters share their users and function libraries.
var sharingArgs = []string{"--cluster-secret", "0123456789abcdef0123456789abcdef", "--cluster-shared-users", "yes", "--cluster-shared-functions", "yes"}

// sharedSetting is the directive that Sharing counts up. Its default is below firstSetting.
const sharedSetting, firstSetting = "slowlog-max-len", 1000

// Sharing changes the shared state of a cluster that has sharingArgs, and knows which changes were acknowledged.
type Sharing struct {
	c   *Cluster
	rng *rand.Rand

	mu      sync.Mutex
	serial  int
	acked   sharedFacts
	refused int // changes that failed or got no reply
}

// sharedFacts is what every node must have. A change without a reply is in none of the lists.
type sharedFacts struct {
	users, deleted, libraries []string
	setting                   int
}

// Share turns sharing on, and makes the first changes.
func (c *Cluster) Share(seed uint64) *Sharing {
	c.t.Helper()
	s := &Sharing{c: c, rng: rand.New(rand.NewPCG(seed, 0)), serial: firstSetting}
	c.awaitSwitches()
	s.acked.users = []string{s.NewUser(c.Nodes[0])}
	s.acked.libraries, s.acked.setting = []string{"first"}, firstSetting
	c.Shards[0].Primary().Do("FUNCTION", "LOAD", libraryCode("first", 0))
	c.Nodes[0].Do("CLUSTER", "CONFIG", "SET", sharedSetting, strconv.Itoa(firstSetting))
	return s
}

// awaitSwitches waits until all nodes have applied the switches of sharingArgs.
func (c *Cluster) awaitSwitches() {
	c.t.Helper()
	c.until("shared users and functions", func() string {
		for _, n := range c.Nodes {
			v, err := n.ask(answerTime, "CLUSTER", "CONFIG", "GET", "cluster-shared-*")
			if err != nil || len(v.Elems) != 4 {
				return fmt.Sprintf("%s shares %v: %v", n, v, err)
			}
		}
		return c.sharedPending()
	})
}

// sharedPending says which node has not applied the same shared state as the others, or returns "".
func (c *Cluster) sharedPending() string {
	var versions []string
	for _, n := range c.Nodes {
		v, err := n.ask(answerTime, "INFO", "cluster")
		if state := infoField(v.Str, "cluster_shared_state"); err != nil || state != "current" || infoField(v.Str, "cluster_shared_problems") != "0" {
			return fmt.Sprintf("%s reports %q: %v", n, v.Str, err)
		}
		versions = append(versions, infoField(v.Str, "cluster_shared_applied_version"))
	}
	if slices.Min(versions) != slices.Max(versions) {
		return fmt.Sprintf("%v have applied the versions %v", c.Nodes, versions)
	}
	return ""
}

// libraryCode returns a library with one function, padded with a comment.
func libraryCode(name string, padding int) string {
	return fmt.Sprintf("#!lua name=%s\nredis.register_function('%[1]s', function() return 1 end)\n--%s", name, strings.Repeat("x", padding))
}

func passwordOf(user string) string { return "password-of-" + user }

func setUser(name string) []string {
	return []string{"ACL", "SETUSER", name, "on", ">" + passwordOf(name), "~" + name + ":*", "+@read", "+ping"}
}

func (s *Sharing) next() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.serial++
	return s.serial
}

func (s *Sharing) snapshot() sharedFacts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.acked // its lists only grow
}

// insist repeats a change until the node acknowledges it.
func (n *Node) insist(args ...string) {
	n.c.t.Helper()
	n.c.until("reply to "+strings.Join(args[:3], " "), func() string {
		if _, err := n.ask(Patience, args...); err != nil {
			return err.Error()
		}
		return ""
	})
}

// NewUser creates a user through a node, and waits until it can log in to all nodes.
func (s *Sharing) NewUser(via *Node) string {
	s.c.t.Helper()
	name := fmt.Sprint("user", s.next())
	via.insist(setUser(name)...)
	for _, n := range s.c.Nodes {
		n.insist("AUTH", name, passwordOf(name))
	}
	return name
}

// Revoke deletes a user through a node.
func (s *Sharing) Revoke(via *Node, name string) {
	s.c.t.Helper()
	via.insist("ACL", "DELUSER", name)
	s.c.tell("%s has deleted %s", via, name)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.acked.deleted = append(s.acked.deleted, name)
}

// Change sends changes to random nodes, one at a time, until the returned function is called.
func (s *Sharing) Change() (end func()) {
	nodes, rng := slices.Clone(s.c.Nodes), rand.New(rand.NewPCG(s.rng.Uint64(), 0))
	return s.repeat(20*time.Millisecond, func() {
		n, serial := nodes[rng.IntN(len(nodes))], s.next()
		name := fmt.Sprint("name", serial)
		// A change of the setting must have ended before the next one starts, so the wait is longer than a node's own.
		try := func(args ...string) bool {
			_, err := n.ask(Patience, args...)
			return err == nil
		}
		var record func(*sharedFacts)
		switch kind := rng.IntN(4); {
		case kind == 0 && try(setUser(name)...):
			record = func(a *sharedFacts) { a.users = append(a.users, name) }
		case kind == 1 && try(setUser(name)...) && try("ACL", "DELUSER", name):
			record = func(a *sharedFacts) { a.deleted = append(a.deleted, name) }
		case kind == 2 && try("FUNCTION", "LOAD", libraryCode(name, 0)):
			record = func(a *sharedFacts) { a.libraries = append(a.libraries, name) }
		case kind == 3 && try("CLUSTER", "CONFIG", "SET", sharedSetting, strconv.Itoa(serial)):
			record = func(a *sharedFacts) { a.setting = serial }
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if record == nil {
			s.refused++
		} else {
			record(&s.acked)
		}
	})
}

// repeat calls step in the background until the returned function is called, or the test ends.
func (s *Sharing) repeat(pause time.Duration, step func()) (end func()) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-stop:
				return
			case <-time.After(pause):
				step()
			}
		}
	}()
	end = sync.OnceFunc(func() {
		close(stop)
		<-stopped
	})
	s.c.t.Cleanup(end)
	return end
}

// MustRefuse tries to log in to a node as a deleted user all the time, also before its port opens. The returned function
// ends that, and fails the test if a login has succeeded or none was refused.
func (s *Sharing) MustRefuse(n *Node, user string) (end func()) {
	var accepted, refused int
	addr := n.Addr
	stop := s.repeat(200*time.Microsecond, func() {
		conn, err := testserver.DialWithin(addr, answerTime)
		if err != nil {
			return
		}
		defer conn.Close()
		for range 10 {
			switch v, err := conn.Do("AUTH", user, passwordOf(user)); {
			case err != nil:
				return
			case v.IsError():
				refused++
			default:
				accepted++
			}
			time.Sleep(time.Millisecond)
		}
	})
	return func() {
		s.c.t.Helper()
		if stop(); accepted > 0 || refused == 0 {
			s.c.t.Fatalf("%s accepted %d logins of the deleted %s, and refused %d", n, accepted, user, refused)
		}
		s.c.tell("%s refused all %d logins of %s", n, refused, user)
	}
}

// lacks says which acknowledged change a node does not have, or returns "".
func (a sharedFacts) lacks(n *Node, libraries bool) string {
	var users, loaded []string
	for _, v := range n.Do("ACL", "USERS").Elems {
		users = append(users, v.Str)
	}
	for _, name := range a.users {
		if !slices.Contains(users, name) {
			return fmt.Sprintf("%s lacks the user %s", n, name)
		}
	}
	for _, name := range a.deleted {
		if slices.Contains(users, name) {
			return fmt.Sprintf("%s has the deleted user %s", n, name)
		}
	}
	if got, _ := strconv.Atoi(n.Do("CONFIG", "GET", sharedSetting).Elems[1].Str); got < a.setting {
		return fmt.Sprintf("%s has %s %d, but %d was acknowledged", n, sharedSetting, got, a.setting)
	}
	if !libraries {
		return ""
	}
	for _, v := range n.Do("FUNCTION", "LIST").Elems {
		loaded = append(loaded, v.Elems[1].Str)
	}
	for _, name := range a.libraries {
		if !slices.Contains(loaded, name) {
			return fmt.Sprintf("%s lacks the library %s", n, name)
		}
	}
	return ""
}

// MustHold waits until all nodes have applied the same state, which must have every acknowledged change.
func (s *Sharing) MustHold() {
	s.c.t.Helper()
	s.c.until("equal shared state", s.c.sharedPending)
	a := s.snapshot()
	for _, n := range s.c.Nodes {
		if lack := a.lacks(n, false); lack != "" {
			s.c.t.Fatalf("%s", lack)
		}
		s.c.until("libraries", func() string { return a.lacks(n, true) }) // Replicas get them from their primary.
	}
	s.c.tell("all nodes have %d users, %d deletions, %d libraries and %s %d; %d changes were refused",
		len(a.users), len(a.deleted), len(a.libraries), sharedSetting, a.setting, s.refused)
}

// Join adds an empty node. When it first reports cluster_state:ok, it must have all that was acknowledged before it
// started. It then becomes a replica in the shard.
func (s *Sharing) Join(shard *Shard) {
	c := s.c
	c.t.Helper()
	before := s.snapshot()
	n := c.startNode(shard, fmt.Sprintf("%c%d", 'a'+shard.index, len(shard.Nodes)+1))
	primary := shard.Primary()
	c.tell("%s joins", n)
	c.must(testserver.Meet(n.asEndpoint(), primary.asEndpoint()))
	conn, err := n.Dial()
	c.must(err)
	defer conn.Close()
	poll.Every(100*time.Microsecond, poll.Limit).Until(c.t, func() bool {
		v, err := conn.Do("CLUSTER", "INFO")
		c.must(err)
		return infoField(v.Str, "cluster_state") == "ok"
	}, "%s serves", n)
	if lack := before.lacks(n, true); lack != "" {
		c.t.Fatalf("%s when it begins to serve", lack)
	}
	n.insist("CLUSTER", "REPLICATE", primary.id())
	n.Shard, shard.Nodes, c.Nodes = shard, append(shard.Nodes, n), append(c.Nodes, n)
}
