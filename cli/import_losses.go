package cli

import (
	"fmt"

	"clusternode/internal/admin/topology"
	"clusternode/internal/errtext"
)

// importLosses fails an import whose target may have lost keys. The names of moved keys are not kept, so unlike a
// restore, an import cannot look them up.
type importLosses struct {
	watch  topology.LossWatch
	view   *topology.View
	copied bool // the source keeps its keys
}

// poll stops a move early, because the target has the only copy of each key that it evicts.
func (l *importLosses) poll() error {
	if l.copied {
		return nil
	}
	return l.check(l.view)
}

// finish reads the cluster again, because a primary may not know that it was replaced.
func (l *importLosses) finish(access *topology.Access, addr string) error {
	v, err := access.Look(addr)
	if err != nil {
		return fmt.Errorf("cannot check that the target has kept the keys: %w", err)
	}
	defer v.Close()
	return l.check(v)
}

func (l *importLosses) check(v *topology.View) error {
	if err := l.watch.Observe(v); err != nil {
		return fmt.Errorf("cannot check that the target has kept the keys: %w", err)
	}
	remedy := "restore the missing keys from a backup of the source, with restore --missing-only"
	if l.copied {
		remedy = "run the import again"
	}
	switch {
	case l.watch.Evicted > 0:
		return fmt.Errorf("the target has evicted %s, which may include imported ones. Raise its maxmemory, and %s", errtext.Count(int(l.watch.Evicted), "key"), remedy)
	case !l.watch.Lost.Empty():
		return fmt.Errorf("the primary of slots %s has failed or restarted, and may have lost imported keys. When the cluster is healthy, %s", topology.Abridged(l.watch.Lost.String()), remedy)
	}
	return nil
}
