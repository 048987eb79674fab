package hub

const (
	// MaxBacklog is the number of bytes that may wait in all queues before publishers must wait.
	MaxBacklog = 32 << 20
	// resumeBacklog is the size at which they continue.
	resumeBacklog = MaxBacklog / 2
)

// Backlog returns the number of bytes in all queues.
func (h *Hub[C, O]) Backlog() int64 { return h.backlog.Load() }

// Congested reports whether the backlog exceeds MaxBacklog.
func (h *Hub[C, O]) Congested() bool { return h.backlog.Load() > MaxBacklog }

// HeldPublishers returns the number of connections that wait in Hold.
func (h *Hub[C, O]) HeldPublishers() int64 { return h.heldCount.Load() }

// applyBackpressure tells a worker that has just published if the hub is congested.
func (h *Hub[C, O]) applyBackpressure(p *Publisher[C, O]) {
	if h.Congested() {
		p.Worker.Backpressure()
	}
}

// Hold registers a publisher that the server has parked. Host.Resume is called once the backlog has shrunk, which may
// be before Hold returns.
func (h *Hub[C, O]) Hold(c C) {
	h.mu.Lock()
	h.held = append(h.held, c)
	h.heldCount.Store(int64(len(h.held)))
	h.mu.Unlock()
	if h.backlog.Load() <= resumeBacklog { // the last delivery may have missed this publisher
		h.resumePublishers()
	}
}

func (h *Hub[C, O]) resumePublishers() {
	h.mu.Lock()
	held := h.held
	h.held = nil
	h.heldCount.Store(0)
	h.mu.Unlock()
	for _, c := range held {
		h.host.Resume(c)
	}
}
