package archive

import (
	"context"
	"io/fs"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"clusternode/internal/storage/archive/store"
)

// simStore is a store in memory. During an outage, uploads wait, so that no random pause decides their order.
type simStore struct {
	store.Store
	mu      sync.Mutex
	objects map[string]simObject
	outage  chan struct{} // closed at its end; nil if there is none
}

type simObject struct {
	data     []byte
	modified time.Time
}

func (s *simStore) setOutage(on bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if on && s.outage == nil {
		s.outage = make(chan struct{})
	} else if !on && s.outage != nil {
		close(s.outage)
		s.outage = nil
	}
}

func (s *simStore) Put(ctx context.Context, name string, data []byte) error {
	s.mu.Lock()
	outage := s.outage
	s.mu.Unlock()
	if outage != nil {
		select {
		case <-outage:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects[name] = simObject{slices.Clone(data), time.Now()}
	return nil
}

func (s *simStore) Get(_ context.Context, name string, _ int64) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if o, ok := s.objects[name]; ok {
		return slices.Clone(o.data), nil
	}
	return nil, fs.ErrNotExist
}

func (s *simStore) List(_ context.Context, prefix, after string) iter.Seq2[store.Object, error] {
	s.mu.Lock()
	defer s.mu.Unlock()
	var found []store.Object
	for name, o := range s.objects {
		if strings.HasPrefix(name, prefix) && name > after {
			found = append(found, store.Object{Name: name, Size: int64(len(o.data)), Modified: o.modified})
		}
	}
	slices.SortFunc(found, func(a, b store.Object) int { return strings.Compare(a.Name, b.Name) })
	return func(yield func(store.Object, error) bool) {
		for _, o := range found {
			if !yield(o, nil) {
				return
			}
		}
	}
}

func (s *simStore) Folders(ctx context.Context, prefix string) (folders []string, _ error) {
	for o := range s.List(ctx, prefix, "") {
		if folder, _, ok := strings.Cut(o.Name[len(prefix):], "/"); ok {
			folders = append(folders, folder)
		}
	}
	return slices.Compact(folders), nil
}

func (s *simStore) Delete(_ context.Context, names ...string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range names {
		delete(s.objects, name)
	}
	return nil
}

// expire is a lifecycle rule.
func (s *simStore) expire(before time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.objects, func(_ string, o simObject) bool { return o.modified.Before(before) })
}
