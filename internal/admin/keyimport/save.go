package keyimport

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/netx"
)

// saveMethod is a command that writes the whole data set to the file that a restart loads, with its fields in INFO.
type saveMethod struct{ command, count, running, status string }

var (
	rdbSave    = saveMethod{"BGSAVE", "rdb_saves", "rdb_bgsave_in_progress", "rdb_last_bgsave_status"}
	aofRewrite = saveMethod{"BGREWRITEAOF", "aof_rewrites", "aof_rewrite_in_progress", "aof_last_bgrewrite_status"}
)

// replicationLimit is how long the replicas may take to acknowledge the imported keys.
const replicationLimit = time.Minute

func owners(v *topology.View) []*topology.Node {
	return v.Filter(func(n *topology.Node) bool { return n.Conn != nil && !n.Replica() && !n.Slots.Empty() })
}

// requirePersistence fails for a primary that saves nothing. A snapshot would not help it: no later one would replace
// that file, so every restart would load outdated keys.
func requirePersistence(v *topology.View) error {
	return v.Each(owners(v), func(n *topology.Node) error {
		if n.SavesNothing() {
			return fmt.Errorf("%s has neither an AOF nor save points, so a restart would lose the moved keys. "+
				"Set appendonly yes, or omit --move; nothing was changed", n.Addr)
		}
		return nil
	})
}

// secure returns when the imported keys would survive a crash or a failover of the target.
func (im *Import) secure() error {
	im.o.Note("Waiting until the target has saved the keys.")
	err := im.view.Each(owners(im.view), func(n *topology.Node) error {
		if err := im.save(n); err != nil {
			return fmt.Errorf("%s has not saved the imported keys: %w", n.Addr, err)
		}
		return im.awaitReplicas(n)
	})
	if err != nil {
		return err
	}
	return im.losses.Finish(im.o.Target, func(string) {}) // The call after the deletion warns.
}

// save starts a save and waits for it. One that is already running may lack imported keys, so it does not count.
func (im *Import) save(n *topology.Node) error {
	var method saveMethod
	before := int64(-1) // the count when the command was accepted
	for {
		info, err := n.Conn.Text("INFO", "persistence")
		if err != nil {
			return err
		}
		if before < 0 {
			if method = rdbSave; client.InfoField(info, "aof_enabled") == "1" {
				method = aofRewrite
			}
		}
		busy := client.InfoField(info, method.running) == "1" || client.InfoField(info, "aof_rewrite_scheduled") == "1"
		count := client.InfoNumber(info, method.count)
		failed := client.InfoField(info, method.status) != "ok"
		switch {
		case client.InfoField(info, method.count) == "":
			return fmt.Errorf("INFO lacks %s, so a save cannot be verified", method.count)
		case busy:
		case before < 0:
			_, err := n.Conn.Do(method.command)
			if reply := client.ErrorReply(err); err == nil {
				before = count
			} else if !strings.Contains(reply, "in progress") && !strings.Contains(reply, "child process is active") {
				return err
			}
		case failed:
			return fmt.Errorf("%s has failed: see the node's log", method.command)
		case count != before:
			return nil
		}
		if !netx.Sleep(im.access.Ctx.Done(), topology.PollEvery) {
			return errors.New("interrupted")
		}
	}
}

// awaitReplicas compares offsets, because WAIT covers only the writes of its own connection.
func (im *Import) awaitReplicas(n *topology.Node) error {
	written, err := topology.ReadPrimaryState(n)
	if err != nil || n.Synchronous {
		return err
	}
	expected := len(im.view.Filter(func(r *topology.Node) bool {
		return r.Primary == n.ID && r.Conn != nil && !r.Standby
	}))
	return im.access.Await(replicationLimit, func() error {
		now, err := topology.ReadPrimaryState(n)
		if err == nil && (now.Acknowledged < written.Offset || len(now.Replicas) < expected) {
			err = fmt.Errorf("a replica of %s lacks imported keys, so a failover would lose them", n.Addr)
		}
		return err
	})
}
