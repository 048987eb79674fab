package datasync

import (
	"bufio"
	"sync"
)

// KeyList is a list of key names of any length, in bounded memory. Its zero value is empty. It is safe for
// concurrent use.
type KeyList struct {
	mu    sync.Mutex // guards what follows
	names blob
	out   *bufio.Writer // to names
	count int64
}

// Add appends a name. Pages reports an error that occurs here.
func (l *KeyList) Add(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.out == nil {
		l.out = bufio.NewWriter(&l.names)
	}
	encoder{l.out}.text(name)
	l.count++
}

// Len returns the number of names.
func (l *KeyList) Len() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.count
}

// Pages calls f with all names, at most size at a time. f must not use the list.
func (l *KeyList) Pages(size int, f func(names []string) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.out == nil {
		return nil
	}
	if err := l.out.Flush(); err != nil {
		return err
	}
	in := &commandReader{in: bufio.NewReader(l.names.reader()), left: l.count}
	var name []byte
	for in.left > 0 {
		var names []string
		for in.left > 0 && len(names) < size {
			n, err := in.size()
			if err == nil {
				name, err = in.bytes(name, n)
			}
			if err != nil {
				return err
			}
			names = append(names, string(name))
		}
		if err := f(names); err != nil {
			return err
		}
	}
	return nil
}

// Close empties the list and frees its file.
func (l *KeyList) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.names.reset()
	l.out, l.count = nil, 0
}
