package chaos

import (
	"context"
	"os"
	"os/exec"
	"strings"
)

// Admin runs a subcommand of `clusternode cluster` that must succeed, and returns its output.
func (c *Cluster) Admin(args ...string) string {
	c.t.Helper()
	c.tell("cluster %s", strings.Join(args, " "))
	out, err := c.tryAdmin(args...)
	if err != nil {
		c.t.Fatalf("cluster %q: %v\n%s", args, err, out)
	}
	return out
}

// tryAdmin is like Admin for a subcommand that may fail. It confirms whatever the subcommand asks.
func (c *Cluster) tryAdmin(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*Patience)
	defer cancel()
	command := exec.CommandContext(ctx, c.Server.Path, append([]string{"cluster"}, args...)...)
	if password := c.DefaultPassword(); password != "" {
		command.Env = append(os.Environ(), "REDISCLI_AUTH="+password)
	}
	command.Stdin = strings.NewReader("yes\n")
	out, err := command.CombinedOutput()
	return string(out), err
}

// ScaleOut adds a shard with add-node and rebalance. No load can start afterwards, because loads expect the initial slot ranges.
func (c *Cluster) ScaleOut() *Shard {
	c.t.Helper()
	s := &Shard{c: c, index: len(c.Shards)}
	var role []string
	for range 1 + c.Replicas {
		c.Admin(append([]string{"add-node", s.grow().Addr, c.Nodes[0].Addr}, role...)...)
		role = []string{"--replica", "--primary-id", s.Nodes[0].id()}
	}
	c.Admin("rebalance", c.Nodes[0].Addr, "--use-empty-primaries")
	c.Shards = append(c.Shards, s)
	c.AwaitWhole()
	return s
}
