package replica

import (
	"context"
	"errors"

	"clusternode/internal/datasafety/retained"
	"clusternode/internal/observe/activity"
	"clusternode/internal/verify"
)

// repairCommand takes the place of the failed command in a replica that an operator has declared wrong.
const repairCommand = "cluster-verify-repair"

func (l *Link) newVerifier(leading func() bool) *verify.Service {
	if leading == nil {
		leading = func() bool { return false }
	}
	return verify.New(verify.Options{
		Keyspace: l.ks, Config: l.cfg, Log: l.log, Repl: l.repl, Snapshots: l.snaps, Tasks: l.tasks,
		Leading: leading, Retain: l.retainForRepair, Discard: l.discardForRepair,
	})
}

// Verifier returns the service that compares the data of primaries and replicas.
func (l *Link) Verifier() *verify.Service { return l.verifier }

// retainForRepair is retainAll for 'cluster verify --repair'.
func (l *Link) retainForRepair() (dir string, err error) {
	const reason = "'cluster verify --repair' chose the data of another node"
	d := retained.Data{Rank: retained.Replaced(1, 0), Reason: reason, MustSave: true, Temporary: true}
	return l.retainAll(context.Background(), d) // a shutdown ends all snapshots
}

// retainAll retains the data in memory, and returns its directory, or "" if there is no data.
func (l *Link) retainAll(ctx context.Context, d retained.Data) (dir string, err error) {
	if l.ks.Empty() && !l.snaps.HasLibraries() {
		return "", nil
	}
	activity.File(func() { dir, err = l.retainSnapshot(ctx, d, nil) })
	if err == nil && dir == "" {
		err = errors.New("a repair needs retain-replaced-files yes and rdb-del-sync-files no")
	}
	return dir, err
}

// discardForRepair marks the replica as diverged. It then cannot be elected or resume from its data, even after a restart.
func (l *Link) discardForRepair() (err error) {
	l.ks.Gate(func() {
		if l.repl.Replica.Load() && l.Up() {
			l.noteFailure(repairCommand, "")
		} else {
			err = errors.New("it is not a replica that is connected to its primary")
		}
	})
	return err
}
