package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"clusternode/internal/admin/scratch"
	"clusternode/internal/admin/topology"
	"clusternode/internal/storage/archive/catalog"
	"clusternode/slots"
)

// Verification is what `archive verify` prints as JSON. The archive is intact if there are no Problems.
type Verification struct {
	Listing
	Objects int        `json:"objects"`
	Replays []Replayed `json:"replays"`
}

// Replayed describes the latest point of a lineage.
type Replayed struct {
	Lineage string  `json:"lineage"`
	Keys    int     `json:"keys"`
	Points  []Point `json:"points"`
}

// Verify checks every checksum and the continuity, and replays the latest point of each lineage. It skips the replay
// of an encrypted one if there are no identities.
func (a *Archive) Verify(access *topology.Access, loader Loader, maxMemory int64) (*Verification, error) {
	memory := memoryBound(maxMemory)
	defer memory.limitHeap(0)()
	objects, damaged, err := a.verifyChecksums(access.Ctx, memory)
	if err != nil {
		return nil, err
	}
	listing, err := a.list(access.Ctx, nil, damaged)
	if err != nil {
		return nil, err
	}
	v := &Verification{Listing: *listing, Objects: objects, Replays: []Replayed{}}
	for _, l := range v.Lineages {
		if l.Abandoned && len(v.Lineages) > 1 {
			continue
		}
		for _, gap := range l.Gaps {
			v.Problems = append(v.Problems, fmt.Sprintf("lineage %s has a gap between %s and %s", l.ID, gap.From, gap.To))
		}
		one := *a
		one.Lineage = l.ID
		replayed, err := replayLatest(access, &recovery{
			Archive: &one, ctx: access.Ctx, note: access.Note, loader: loader, memory: memory, verifying: true, damaged: slices.Clone(damaged),
			needs: func(*catalog.Lineage) (*slots.Set, bool) { return nil, true },
		})
		switch {
		case access.Ctx.Err() != nil:
			return nil, errInterrupted
		case errors.Is(err, errNoIdentity):
			a.Warn(fmt.Sprintf("Lineage %s is encrypted, so it was not replayed. Specify its private key with --identity FILE.", l.ID))
		case err != nil:
			v.Problems = append(v.Problems, fmt.Sprintf("lineage %s: %v", l.ID, err))
		default:
			v.Replays = append(v.Replays, replayed)
		}
	}
	return v, nil
}

func (a *Archive) verifyChecksums(ctx context.Context, m memoryBound) (objects int, damaged []*catalog.ObjectError, err error) {
	listing := catalog.Objects(ctx, a.Store)
	if a.Lineage != "" {
		c, err := catalog.Load(ctx, a.Store, catalog.Options{Lineage: a.Lineage, Outline: true})
		if err != nil {
			return 0, nil, err
		}
		l, err := c.Choose(a.Lineage)
		if err != nil {
			return 0, nil, err
		}
		listing = l.Objects(ctx)
	}
	add, end := a.Step("Verifying checksums")
	defer end()
	for o, err := range listing { // A second listing costs less than keeping the first in memory.
		if err != nil {
			return 0, nil, err
		}
		add(0, o.Size)
	}
	f := newFetcher(ctx, m)
	for o, listErr := range listing {
		if err = listErr; err != nil || !f.verify(a.Store, o.Name, o.Size, add) {
			break
		}
		objects++
	}
	err = errors.Join(err, f.group.Wait())
	// The retention may have deleted an object since the listing. The catalog notices if it is needed.
	return objects, slices.DeleteFunc(f.damaged, func(e *catalog.ObjectError) bool { return errors.Is(e, fs.ErrNotExist) }), err
}

func replayLatest(access *topology.Access, r *recovery) (Replayed, error) {
	dir, err := scratch.New()
	if err != nil {
		return Replayed{}, err
	}
	defer dir.Close()
	point, err := r.run(dir)
	if err != nil {
		return Replayed{}, err
	}
	found, err := (&restoreRun{Access: access}).survey(point.dumps)
	if err != nil {
		return Replayed{}, err
	}
	result := Replayed{Lineage: r.Lineage, Points: point.points}
	for _, keys := range found.groups {
		result.Keys += keys
	}
	return result, nil
}
