package compression

import (
	"bytes"
	"cmp"
	"slices"

	"clusternode/internal/encoding/valuecodec"
)

const (
	// The ratio is measured over windows of plain bytes. The first is short, so that a dictionary comes soon.
	firstWindow = 64 << 10
	usualWindow = 4 << 20
	maxWindow   = 1 << 30

	// Training starts again when the compressed size has risen by this factor.
	decline = 1.15
	// A new dictionary must reduce the compressed size to this part.
	improvement = 0.95

	minSamples = 128 << 10 // bytes, for a first training
	maxSample  = 64 << 10  // bytes of one value
	heldOut    = 8         // one in so many samples is kept from training, to judge its result

	// At most maxLearners kinds of a node have samples.
	maxLearners = 8
)

// trainer is the training state of one Kind of a Group.
type trainer struct {
	seen          int64   // plain bytes since the last reset
	plain, packed int64   // bytes in the current window
	window        int64   // its length beyond firstWindow; 0 until the first training has ended
	expected      float64 // packed divided by plain after the last training; 0 asks for another
	lastSamples   int     // bytes that the last training had
	lesson        *lesson // nil unless it is sampling or training
}

// A lesson is one round of sampling and training.
type lesson struct {
	group   *Group
	fed     int64 // Library.observed at its last sample
	samples [][]byte
	bytes   int
	done    chan struct{} // nil while sampling; closed when the training has ended
}

// observe records the result of compressing a value, and keeps a sample if one is wanted. It reports whether the kind
// has had its chance of a dictionary.
func (g *Group) observe(k *kindState, value []byte, packed int) (hasTrained bool) {
	l := g.library
	l.mu.Lock()
	defer l.mu.Unlock()
	k.seen += int64(len(value))
	l.observed += int64(len(value))
	switch {
	case k.lesson == nil:
		k.plain += int64(len(value))
		k.packed += int64(packed)
		if k.plain >= firstWindow+k.window {
			if float64(k.packed) > float64(k.plain)*k.expected*decline {
				l.beginLessonLocked(g, k)
			}
			k.plain, k.packed = 0, 0
		}
	case k.lesson.done == nil:
		sample := bytes.Clone(value[:min(len(value), maxSample)])
		k.lesson.samples, k.lesson.fed = append(k.lesson.samples, sample), l.observed
		if k.lesson.bytes += len(sample); k.lesson.bytes >= valuecodec.SampleBytes {
			l.trainLocked(k)
		}
	}
	return k.window > 0 && k.lesson == nil
}

func (l *Library) beginLessonLocked(g *Group, k *kindState) {
	if !l.hasRoomLocked(k) {
		if k.seen >= largeKind {
			k.window = usualWindow
		}
		return
	}
	if len(l.learners) == maxLearners && !l.displaceLocked(k) {
		return
	}
	k.lesson = &lesson{group: g, fed: l.observed}
	k.failures.Store(0)
	l.learners = append(l.learners, k)
}

// displaceLocked frees a learner's place for k, and reports whether it did. It takes that of the learner which has
// waited longest for a sample, if that is a much smaller kind or seems to have no more values.
func (l *Library) displaceLocked(k *kindState) bool {
	sampling := slices.DeleteFunc(slices.Clone(l.learners), func(o *kindState) bool { return o.lesson.done != nil })
	if len(sampling) == 0 {
		return false
	}
	idlest := slices.MinFunc(sampling, func(a, b *kindState) int { return cmp.Compare(a.lesson.fed, b.lesson.fed) })
	if 2*idlest.seen > k.seen && l.observed-idlest.lesson.fed < valuecodec.SampleBytes {
		return false
	}
	if idlest.hasEnoughSamples() {
		l.trainLocked(idlest) // its place is free soon
		return false
	}
	l.endLessonLocked(idlest)
	return true
}

// hasEnoughSamples reports whether a kind that is sampling has clearly more than for its last training.
func (k *kindState) hasEnoughSamples() bool {
	return k.lesson.bytes >= max(minSamples, 2*k.lastSamples)
}

func (l *Library) endLessonLocked(k *kindState) {
	k.lesson = nil
	l.learners = slices.DeleteFunc(l.learners, func(o *kindState) bool { return o == k })
}

func (l *Library) resetLocked(k *kindState) {
	l.endLessonLocked(k)
	k.trainer = trainer{}
	k.hasTrained.Store(false)
	k.current.Store(nil)
	k.failures.Store(0)
}

// EndSampling is called when all values have been seen. Kinds that have fewer samples than they wanted train on
// those, if they are enough.
func (l *Library) EndSampling() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, k := range l.learners {
		if k.lesson.done == nil && k.hasEnoughSamples() {
			l.trainLocked(k)
		}
	}
}

// FirstTraining returns a channel that is closed at the end of a running training, for a kind that has tried at least
// so many bytes and never trained before. It returns nil if there is none.
func (l *Library) FirstTraining(bytes int64) <-chan struct{} {
	if l.training.Load() == 0 {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, k := range l.learners {
		if k.lesson.done != nil && k.lastSamples == 0 && k.seen >= bytes {
			return k.lesson.done
		}
	}
	return nil
}

// trainLocked starts the goroutine that trains on a kind's samples.
func (l *Library) trainLocked(k *kindState) {
	lesson := k.lesson
	lesson.done = make(chan struct{})
	var current *valuecodec.Dictionary
	if d := k.current.Load(); d != nil {
		current = d.codec
	}
	l.training.Add(1)
	go func() {
		defer close(lesson.done)
		defer l.training.Add(-1)
		l.oneAtATime.Lock()
		better, ratio := improve(current, lesson.samples)
		l.oneAtATime.Unlock()
		if l.adopt(k, lesson, better) && current == nil {
			lesson.group.trained()
		}
		l.conclude(k, lesson, better != nil, ratio)
	}()
}

// improve trains a dictionary, and returns it if it beats the current one. ratio is that of the winner.
func improve(current *valuecodec.Dictionary, samples [][]byte) (better *valuecodec.Dictionary, ratio float64) {
	var training, trial [][]byte
	for i, sample := range samples {
		if i%heldOut == 0 {
			trial = append(trial, sample)
		} else {
			training = append(training, sample)
		}
	}
	ratio = ratioOf(current, trial)
	if d := valuecodec.Train(training); d != nil {
		if r := ratioOf(d, trial); r < ratio*improvement {
			return d, r
		}
	}
	return nil, ratio
}

// ratioOf returns the compressed size of values, divided by their plain size.
func ratioOf(d *valuecodec.Dictionary, values [][]byte) float64 {
	var buf []byte
	plain, packed := 0, 0
	for _, value := range values {
		buf = d.Compress(buf[:0], value)
		plain += len(value)
		packed += len(buf)
	}
	return float64(packed) / float64(plain)
}

// adopt makes the result of a training the kind's current dictionary, and reports whether it did.
func (l *Library) adopt(k *kindState, lesson *lesson, codec *valuecodec.Dictionary) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := &dictionary{codec: codec, group: lesson.group}
	flushed := k.lesson != lesson || lesson.group.dropped
	if codec == nil || flushed || l.closed || !register(d) {
		return false
	}
	l.all = append(l.all, d)
	l.bytes.Add(int64(codec.Size()))
	k.current.Store(d)
	k.failures.Store(0)
	return true
}

// conclude ends a lesson, and decides when the next one may begin.
func (l *Library) conclude(k *kindState, lesson *lesson, gained bool, ratio float64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if k.lesson != lesson {
		return
	}
	l.endLessonLocked(k)
	k.hasTrained.Store(true)
	k.lastSamples, k.expected = lesson.bytes, ratio
	if lesson.bytes < valuecodec.SampleBytes || k.current.Load() == nil {
		k.expected = 0
	}
	if gained {
		k.window = usualWindow
	} else {
		k.window = min(max(2*k.window, usualWindow), maxWindow)
	}
}
