package replay

import "clusternode/internal/admin/scratch"

// behindWriter writes one buffer to a file in the background while the next is filled.
type behindWriter struct {
	file    *scratch.File
	buf     []byte
	writing []byte
	done    chan error // of writing; nil if nothing is being written
	err     error
}

func (w *behindWriter) Write(b []byte) (int, error) {
	if w.buf = append(w.buf, b...); len(w.buf) >= 4*bufferSize {
		w.start()
	}
	return len(b), w.err
}

func (w *behindWriter) start() {
	if w.wait() != nil {
		return
	}
	full, done := w.buf, make(chan error, 1)
	w.buf, w.writing, w.done = w.writing[:0], full, done
	go func() {
		_, err := w.file.Write(full)
		done <- err
	}()
}

func (w *behindWriter) wait() error {
	if w.done != nil {
		w.err, w.done = <-w.done, nil
	}
	return w.err
}

func (w *behindWriter) flush() error {
	w.start()
	return w.wait()
}
