package backup

import "sync/atomic"

// Progress is called when the transfer of total keys begins. The engine then calls add, concurrently, with the number
// of keys that it has transferred and their destination, and finally end. The number is negative if keys must be
// transferred again.
type Progress func(total int) (add func(keys int, doing string), end func())

// meter counts the keys of a transfer.
type meter struct {
	done   atomic.Int64
	report func(keys int, doing string)
	end    func()
}

func (p Progress) start(total int) *meter {
	m := new(meter)
	m.report, m.end = p(total)
	return m
}

func (m *meter) add(keys int, doing string) {
	m.done.Add(int64(keys))
	m.report(keys, doing)
}
