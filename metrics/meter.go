package metrics

import (
	"sync"
	"time"
)

// samples is how many ticks an average covers: 16 at 10 a second, as in Redis.
const samples = 16

// Meter turns a growing count into a rate per second.
type Meter struct {
	mu   sync.Mutex
	last int64 // guarded by mu
	at   time.Time
	ring [samples]float64
	next int
}

// Sample records the count at a point in time.
func (m *Meter) Sample(total int64, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if dt := now.Sub(m.at).Seconds(); !m.at.IsZero() && dt > 0 {
		m.ring[m.next%samples] = max(float64(total-m.last)/dt, 0)
		m.next++
	}
	m.last, m.at = total, now
}

// PerSecond is the average over the samples taken so far.
func (m *Meter) PerSecond() float64 { return m.Recent(samples) }

// Recent is like PerSecond, but covers at most the last n samples.
func (m *Meter) Recent(n int) float64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	n = min(n, m.next, samples)
	if n <= 0 {
		return 0
	}
	sum := 0.0
	for i := m.next - n; i < m.next; i++ {
		sum += m.ring[i%samples]
	}
	return sum / float64(n)
}

// Reset forgets what was sampled.
func (m *Meter) Reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.last, m.at, m.next = 0, time.Time{}, 0
	clear(m.ring[:])
}
