package compression

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/encoding/valuecodec"
)

// An Index names a dictionary within the process, so that memory outside the Go heap can refer to it. 0 is none.
type Index uint16

// A dictionary is a trained dictionary with the number of values that need it.
type dictionary struct {
	codec *valuecodec.Dictionary
	index Index
	group *Group
	// users counts the compressed values and the calls of Compress. It is negative once the dictionary is freed.
	users atomic.Int64

	unusedSince time.Time // guarded by Library.mu
}

// acquire adds a user, unless the dictionary has been freed.
func (d *dictionary) acquire() bool {
	for {
		n := d.users.Load()
		if n < 0 {
			return false
		}
		if d.users.CompareAndSwap(n, n+1) {
			return true
		}
	}
}

// table finds the dictionaries of all libraries by Index. Readers take no lock.
var table struct {
	mu   sync.Mutex
	list atomic.Pointer[[]*dictionary] // replaced on each change
}

// register gives a dictionary its Index. It returns false if all are taken.
func register(d *dictionary) bool {
	table.mu.Lock()
	defer table.mu.Unlock()
	list := []*dictionary{nil}
	if old := table.list.Load(); old != nil {
		list = slices.Clone(*old)
	}
	i := 1 + slices.Index(list[1:], nil)
	if i == 0 {
		i, list = len(list), append(list, nil)
	}
	if i != int(Index(i)) {
		return false
	}
	d.index, list[i] = Index(i), d
	table.list.Store(&list)
	return true
}

func unregister(d *dictionary) {
	table.mu.Lock()
	defer table.mu.Unlock()
	list := slices.Clone(*table.list.Load())
	list[d.index] = nil
	table.list.Store(&list)
}

func (i Index) dictionary() *dictionary { return (*table.list.Load())[i] }

// Release ends the use of a dictionary that Group.Compress has returned.
func (i Index) Release() {
	if i != 0 {
		i.dictionary().users.Add(-1)
	}
}

// Decompress fills plain, which has the value's length, from what Group.Compress has returned. The input never
// leaves the process, so a failure means that memory is corrupt, and it panics.
func (i Index) Decompress(plain, packed []byte) {
	var codec *valuecodec.Dictionary
	if i != 0 {
		codec = i.dictionary().codec
	}
	if err := codec.Decompress(plain, packed); err != nil {
		panic(fmt.Sprintf("compression: a value in memory is corrupt: %v", err))
	}
}
