package member

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strconv"
	"time"

	"clusternode/cluster"
	"clusternode/gossip"
	"clusternode/internal/vfs"
)

// rejoinWhenForgotten gives a node a new ID after the cluster has forgotten it in its absence.
func (b *Member) rejoinWhenForgotten(h AutopilotHost, files vfs.FS) {
	ctx := b.untilStopping()
	login := loginCheck{dial: *b.dial}
	for b.sleep(joinEvery) {
		v := b.node.View()
		if a := v.Autopilot(); !a.Forgotten || a.Dismissed || !h.Active() {
			continue
		}
		if login.keepsOut(ctx, b, v) {
			continue
		}
		var err error
		b.host.Gate(func() {
			// A shutdown or the load of a full resynchronization may have begun meanwhile. One that begins from here
			// on finds that the node has left its primary, before it replaces any file.
			if h.Active() {
				err = b.startOver(h, files, v.MyID())
			}
		})
		if err != nil && !errors.Is(err, gossip.ErrClosed) { // each further attempt could leave another copy of the data
			b.log.Warning("This node was removed from the cluster, and could not start over with a new ID: %v. Repair that, and restart it.", err)
			return
		}
	}
}

// startOver sets the data aside before it changes the ID. After a crash in between, the node is still forgotten and does
// it again. The caller holds the gate.
func (b *Member) startOver(h AutopilotHost, files vfs.FS, id string) error {
	confs := make(chan []byte, 1)
	if err := b.node.Do(func(m *cluster.Machine, _ time.Duration) error {
		confs <- m.ForgottenConf()
		return nil
	}); err != nil {
		return err
	}
	conf := <-confs
	if conf == nil {
		return nil
	}
	dir, err := makeNewDir(files, filepath.Join(b.cfg.String("dir"), "forgotten-"+id))
	if err != nil {
		return err
	}
	b.log.Warning("The cluster has forgotten this node, %s. Moving its files to %s, and joining with a new ID. "+
		"Delete that directory when you no longer need its data.", id, dir)
	path := filepath.Join(dir, filepath.Base(b.cfg.String("cluster-config-file")))
	if err := vfs.Replace(files, dir, path+".tmp", path, conf); err != nil {
		return err
	}
	if err := h.SetDataAside(dir); err != nil {
		return err
	}
	return b.node.Do(func(m *cluster.Machine, now time.Duration) error {
		m.StartOver(now)
		return nil
	})
}

// makeNewDir creates a directory, with a number after its name if that is taken.
func makeNewDir(files vfs.FS, name string) (string, error) {
	for n, dir := 2, name; ; n, dir = n+1, name+"-"+strconv.Itoa(n) {
		switch err := files.Mkdir(dir); {
		case err == nil:
			return dir, files.SyncDir(filepath.Dir(dir))
		case !errors.Is(err, fs.ErrExist):
			return "", err
		}
	}
}
