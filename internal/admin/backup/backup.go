package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"clusternode/internal/admin/topology"
	"clusternode/internal/sharedstate"
	"clusternode/internal/storage/archive/store"
	"clusternode/slots"
)

// Options are those of [Write].
type Options struct {
	To         string          // a directory, which is created if it is missing, or the URL of Store
	Store      store.Streaming // nil for a directory
	Standalone bool            // the view is of a server without cluster mode
	NoShared   bool            // leave out the shared state
	Tenant     string          // export only this tenant
	Progress   Progress
}

// backupRun is one call of Write.
type backupRun struct {
	*topology.Access
	Options
	out   destination
	abort context.CancelCauseFunc // ends Ctx
	index *Index
	asked int // the number of snapshots in earlier rounds

	tenants topology.TenantRefs // at the start
	export  *export             // nil without Options.Tenant

	mu      sync.Mutex            // guards the rest during a round
	missing slots.Set             // those that no file has, or is about to have
	begun   []string              // the names of all files that may exist
	seen    map[slots.Tenant]bool // the tenants that have keys in a snapshot
}

// Write backs up the cluster of v. Slots may migrate meanwhile. After an error it removes its files.
func Write(a *topology.Access, v *topology.View, o Options) (*Index, error) {
	s := &backupRun{Access: new(*a), Options: o, out: folder(o.To), missing: *slots.Full(), seen: map[slots.Tenant]bool{}}
	s.Ctx, s.abort = context.WithCancelCause(a.Ctx)
	defer s.abort(nil)
	if o.Store != nil {
		s.out = remote{o.Store}
	}
	if err := s.out.prepare(s.Ctx); err != nil {
		return nil, err
	}
	err := s.backup(v)
	switch {
	case err == nil:
		return s.index, nil
	case a.Ctx.Err() != nil:
		err = errors.New("interrupted")
	case s.Ctx.Err() != nil:
		err = context.Cause(s.Ctx)
	}
	return nil, fmt.Errorf("the backup failed: %w", errors.Join(err, s.removeFiles()))
}

func (s *backupRun) backup(v *topology.View) error {
	s.index = &Index{Version: 1, Time: time.Now().UTC().Truncate(time.Second), Nodes: v.Reports()}
	pinning, err := v.Pinning()
	if err != nil {
		return err
	}
	if pinning > 0 {
		s.index.Version, s.index.PinnedFrom = pinnedVersion, int(pinning)
	}
	var state *sharedstate.State
	if state, s.tenants, err = s.readState(v); err != nil {
		return err
	}
	keys := 0
	for _, n := range v.Primaries() {
		keys += n.Keys
	}
	if s.Tenant != "" {
		if s.export, err = newExport(s.tenants, s.Tenant); err != nil {
			return err
		}
		defer s.export.dir.Close()
		if err := s.export.readLibraries(v.SharingNode()); err != nil {
			return err
		}
		s.missing, keys = *slotsOf(s.export.Number), v.TenantKeys(s.export.Number)
	}
	p := s.Progress.start(keys)
	err = s.backupSlots(v, p)
	p.end()
	if err != nil {
		return err
	}
	s.index.Keys = int(p.done.Load())
	if state, err = s.recordTenants(v, state); err != nil {
		return err
	}
	if s.export != nil {
		if err := s.writeFile(exportName, func(w io.Writer) error { return s.export.join(w, s.index) }); err != nil {
			return err
		}
	}
	if err := s.writeShared(state); err != nil {
		return err
	}
	return s.writeIndex()
}

func (s *backupRun) writeFile(name string, content func(io.Writer) error) error {
	s.mu.Lock()
	s.begun = append(s.begun, name)
	s.mu.Unlock()
	return s.out.write(s.Ctx, name, content)
}

func (s *backupRun) writeBytes(name string, data []byte) error {
	return s.writeFile(name, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// removeFiles goes backwards, so that backup.json never outlasts its files. An upload may have succeeded although its
// reply was lost.
func (s *backupRun) removeFiles() error {
	for _, name := range slices.Backward(s.begun) {
		if err := s.out.remove(s.Ctx, name); err != nil {
			return fmt.Errorf("files may be left in %s: %w", s.To, err)
		}
	}
	return nil
}
