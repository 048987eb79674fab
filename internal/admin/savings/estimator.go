package savings

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"

	"clusternode/internal/encoding/valuecodec"
	"clusternode/internal/storage/compression"
)

// SampleBytes is the size of a sample that gives a good estimate, also for values of hundreds of kilobytes.
const SampleBytes = 24 << 20

// Compression pays if it saves at least this share of the memory, and this many bytes.
const (
	worthwhileShare = 0.2
	LeastWorthwhile = 1 << 20
)

// Pays reports whether a saving is worth the CPU time of compression, for data of so many bytes.
func Pays(saving, memory int64) bool {
	return saving >= LeastWorthwhile && float64(saving) >= worthwhileShare*float64(memory)
}

// Place is where a key is, or will be.
type Place struct {
	Node string
	DB   int // the real number, which differs between tenants
}

// group is the values that share a dictionary on each node.
type group struct {
	db   int
	kind compression.Kind
}

// kept is a value in the sample.
type kept struct {
	Value
	group  group
	weight float64
	draw   float64 // uniform in [0, 1)
}

// keptOverhead is about what a kept takes besides the bytes of its value.
const keptOverhead = 128

// An Estimator takes any number of values, and keeps a random sample of them. It is safe for concurrent use.
type Estimator struct {
	mu       sync.Mutex
	capacity int                          // of sample, in bytes
	memory   map[string]float64           // of all keys, by node
	eligible map[group]map[string]float64 // the memory of the keys that can be compressed, by node
	sample   []kept                       // the values whose draw is below chance
	bytes    int
	chance   float64
}

// NewEstimator returns an Estimator whose sample takes at most so many bytes.
func NewEstimator(sampleBytes int) *Estimator {
	return &Estimator{
		capacity: sampleBytes, chance: 1, memory: map[string]float64{}, eligible: map[group]map[string]float64{},
	}
}

// Add counts a value that stands for weight keys. No key may be added twice, because that flatters the dictionary.
func (e *Estimator) Add(at Place, v Value, weight float64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.memory[at.Node] += weight * float64(v.Memory)
	if v.bytes == nil {
		return
	}
	g := group{at.DB, v.kind}
	if e.eligible[g] == nil {
		e.eligible[g] = map[string]float64{}
	}
	e.eligible[g][at.Node] += weight * float64(v.Memory)
	if draw := rand.Float64(); draw < e.chance {
		e.sample = append(e.sample, kept{v, g, weight, draw})
		e.bytes += len(v.bytes) + keptOverhead
	}
	for e.bytes > e.capacity {
		e.chance *= 0.8
		e.sample = slices.DeleteFunc(e.sample, func(k kept) bool {
			if k.draw >= e.chance {
				e.bytes -= len(k.bytes) + keptOverhead
			}
			return k.draw >= e.chance
		})
	}
}

// Shares returns, for each node, the share of the added keys' memory that compression would save. It includes the cost
// of the dictionaries. It takes up to a few seconds.
func (e *Estimator) Shares() map[string]float64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	slices.SortFunc(e.sample, func(a, b kept) int { return cmp.Compare(a.draw, b.draw) })
	samples := map[group][]kept{}
	for _, k := range e.sample {
		samples[k.group] = append(samples[k.group], k)
	}
	var trial compression.Trial
	trial.SetDataSize(mean(e.memory))
	// A node's budget may not suffice for all dictionaries, and large groups ask for one first.
	largestFirst := func(a, b group) int { return cmp.Compare(mean(e.eligible[b]), mean(e.eligible[a])) }
	saved := map[string]float64{}
	for _, g := range slices.SortedFunc(maps.Keys(samples), largestFirst) {
		share, dictionary := judge(&trial, mean(e.eligible[g]), samples[g])
		for node, memory := range e.eligible[g] {
			saved[node] += share*memory - float64(dictionary)
		}
	}
	for node, bytes := range saved {
		saved[node] = max(bytes, 0) / e.memory[node]
	}
	return saved
}

func mean(byNode map[string]float64) int64 {
	var sum float64
	for _, bytes := range byNode {
		sum += bytes
	}
	return int64(sum / float64(max(len(byNode), 1)))
}

// judge trains on at most half of a group's sample, which is in random order. It returns the share of the memory that
// is saved in the rest, and the size of the dictionary.
func judge(trial *compression.Trial, nodeBytes int64, sample []kept) (share float64, dictionary int) {
	const mostOfOne = 64 << 10 // A node trains on no more of a value.
	var training [][]byte
	for bytes := 0; len(training) < len(sample)/2 && bytes < valuecodec.SampleBytes; {
		value := sample[len(training)].bytes
		value = value[:min(len(value), mostOfOne)]
		training = append(training, value)
		bytes += len(value)
	}
	dictionary = trial.Begin(nodeBytes, training)
	var plain, saved float64
	for _, k := range sample[len(training):] {
		plain += k.weight * float64(k.Memory)
		if stored := trial.Stored(k.bytes); stored < len(k.bytes) {
			saved += k.weight * float64(k.Memory-k.memoryWith(stored))
		}
	}
	return saved / plain, dictionary
}
