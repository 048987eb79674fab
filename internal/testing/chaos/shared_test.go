//go:build oracle

package chaos

import (
	"math/rand/v2"
	"os/exec"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// sharedScenes break a cluster while its shared state changes. user can log in to all nodes at the start of each.
var sharedScenes = []struct {
	name string
	play func(c *Cluster, s *Sharing, shard *Shard, user string)
}{
	{"a primary misses a deletion and fails over", func(c *Cluster, s *Sharing, shard *Shard, user string) {
		old := shard.Primary()
		old.Kill()
		s.Revoke(shard.AwaitFailover(old), user)
		defer s.MustRefuse(old, user)()
		old.Restart()
		c.AwaitWhole()
	}},
	{"the Raft leader misses a deletion and returns cut off", func(c *Cluster, s *Sharing, _ *Shard, user string) {
		leader := c.voterNodes()[0]
		leader.Kill()
		s.Revoke(c.others(leader)[0], user)
		c.Isolate(leader)
		defer s.MustRefuse(leader, user)()
		leader.Restart()
		c.Wait(1.5)
		c.Heal()
		c.AwaitWhole()
	}},
	{"the Raft leader is cut off during a deletion", func(c *Cluster, s *Sharing, _ *Shard, user string) {
		leader := c.voterNodes()[0]
		c.Isolate(leader)
		s.Revoke(c.others(leader)[0], user)
		out, _ := exec.Command(c.Server.Path, "cluster", "check", "--json", leader.Addr).Output() // it exits with 1
		if !regexp.MustCompile(`"shared-state-lagging",\s*"text": ?"` + regexp.QuoteMeta(leader.Addr) + ` (has applied|may have)`).Match(out) {
			c.t.Fatalf("check does not report that %s lags: %s", leader, out)
		}
		c.Heal()
		c.AwaitWhole()
	}},
	{"all nodes crash, and those that missed a deletion return first", func(c *Cluster, s *Sharing, _ *Shard, user string) {
		voters := c.voterNodes()
		outdated := append(c.others(voters...), voters[2])
		each(outdated, (*Node).Kill)
		s.Revoke(voters[0], user)
		each(voters[:2], (*Node).Kill)
		for _, n := range outdated {
			defer s.MustRefuse(n, user)()
		}
		each(outdated, (*Node).Restart)
		c.Wait(1)
		each(voters[:2], (*Node).Restart)
		c.AwaitWhole()
	}},
}

// TestSharedState checks that a deleted user never logs in to a node that was down, that no acknowledged change is lost,
// and that a new node has the shared state before it serves. With $CHAOSTIME, it plays the scenes in the order of $SEED.
func TestSharedState(t *testing.T) {
	testrun.Tier3(t)
	seed, length := fromEnv(t, "SEED", 72), chaosTime(t, 0)
	if length == 0 {
		t.Parallel()
	}
	t.Logf("SEED=%d", seed)
	c := Start(t, Plan{Server: server(t), Primaries: 2, Replicas: 1, Timeout: time.Second, Apart: true, Voters: 3,
		Args: slices.Concat(sharingArgs, []string{"--appendonly", "yes"})})
	s, rng := c.Share(seed), rand.New(rand.NewPCG(seed, 1))
	for i, end := 0, time.Now().Add(length); i < len(sharedScenes) || time.Now().Before(end); i++ {
		scene := sharedScenes[i%len(sharedScenes)]
		if i >= len(sharedScenes) {
			scene = sharedScenes[rng.IntN(len(sharedScenes))]
		}
		c.tell("scene: %s", scene.name)
		user, endChanges := s.NewUser(c.Nodes[rng.IntN(len(c.Nodes))]), s.Change()
		c.Wait(0.2 + rng.Float64()/5)
		scene.play(c, s, c.Shards[rng.IntN(len(c.Shards))], user)
		endChanges()
		s.MustHold()
	}
	endChanges := s.Change()
	s.Join(c.Shards[0])
	c.AwaitWhole()
	endChanges()
	s.MustHold()
	require.Greater(t, len(s.acked.users)+len(s.acked.libraries), 2, "no change was acknowledged in the background")
}
