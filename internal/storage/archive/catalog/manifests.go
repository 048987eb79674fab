package catalog

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"sync"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
)

// add notes an object outside the stream. Manifests are read later.
func (b *branch) add(n format.Name, o store.Object) {
	switch n.Kind {
	case format.BaseManifest:
		b.bases = append(b.bases, &base{name: n})
	case format.BasePart:
		if n.Number == 0 {
			b.landmarks = append(b.landmarks, format.Mark{Offset: n.Offset, Time: o.Modified.UnixMilli()})
		}
		if len(b.bases) == 0 {
			return
		}
		if last := b.bases[len(b.bases)-1]; n == last.name.Part(int64(len(last.parts))) {
			last.parts = append(last.parts, o)
		}
	case format.EndManifest:
		b.end.Reason = format.Stopped
	case format.LayoutManifest:
		b.nameLayout(n.Number)
	case format.SharedState:
		b.shared = append(b.shared, n.ID)
	}
}

func (b *branch) nameLayout(number int64) {
	if _, ok := b.named[number]; !ok {
		b.named[number] = false
	}
}

func (b *branch) layoutNumbers() []int64 { return slices.Sorted(maps.Keys(b.layouts)) }

// read reports whether a manifest is usable.
func (c *Catalog) read(ctx context.Context, name format.Name, m format.Manifest) (bool, error) {
	object, err := c.store.Get(ctx, name.String(), format.MaxManifest)
	if err == nil {
		err = format.DecodeManifest(name, object, m)
	}
	if IsDamage(err) {
		c.problem(name.String(), err)
	} else if err != nil {
		return false, fmt.Errorf("%s: %w", name, err)
	}
	return err == nil, nil
}

// IsDamage reports whether err means that an object is missing or invalid.
func IsDamage(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, format.ErrDamaged) || errors.Is(err, store.ErrTooLarge)
}

// readManifests reads what the catalog's purpose needs of every branch. That includes one layout, which describes the branch.
func (c *Catalog) readManifests(ctx context.Context, b *branch) error {
	if b.end.Reason != "" {
		if ok, err := c.read(ctx, format.Name{Folder: b.Folder, Kind: format.EndManifest}, &b.end); err != nil {
			return err
		} else if !ok {
			b.end = format.End{}
		}
	}
	if c.purpose == planning {
		if err := c.readLayouts(ctx, b, 0); err != nil {
			return err
		}
		return c.readBases(ctx, b, b.bases...)
	}
	for _, number := range slices.Backward(slices.Sorted(maps.Keys(b.named))) {
		if err := c.readLayouts(ctx, b, number); err != nil || len(b.layouts) > 0 {
			return err
		}
	}
	return nil
}

// readLayouts reads the unread layouts from a number on.
func (c *Catalog) readLayouts(ctx context.Context, b *branch, first int64) error {
	var names []format.Name
	for number, read := range b.named {
		if !read && number >= first {
			b.named[number] = true
			names = append(names, format.Name{Folder: b.Folder, Kind: format.LayoutManifest, Number: number})
		}
	}
	var mu sync.Mutex
	return each(ctx, names, func(ctx context.Context, name format.Name) error {
		l := new(format.Layout)
		ok, err := c.read(ctx, name, l)
		if ok {
			mu.Lock()
			defer mu.Unlock()
			b.Branch = l.Branch
			b.layouts[name.Number] = l
		}
		return err
	})
}

// readBases reads the manifests of bases, and drops those that are unusable.
func (c *Catalog) readBases(ctx context.Context, b *branch, bases ...*base) error {
	err := each(ctx, bases, func(ctx context.Context, x *base) error {
		x.read = true
		ok, err := c.read(ctx, x.name, &x.Base)
		if !ok {
			x.Base = format.Base{}
		}
		have := int64(len(x.parts))
		if next := x.name.Part(have).String(); have < x.Parts() && !c.excluded[next] {
			c.problem(next, fs.ErrNotExist)
		}
		return err
	})
	b.bases = slices.DeleteFunc(b.bases, func(x *base) bool { return x.read && (!x.Valid() || int64(len(x.parts)) != x.Parts()) })
	return err
}
