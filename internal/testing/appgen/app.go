package appgen

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"time"
)

// Version identifies the requests that the seeds produce. Results of different versions are not comparable.
const Version = 1

// Clients is the number of connections. Batch i of a Generator belongs to connection i modulo Clients.
const Clients = 16

const (
	growth   = 4 * time.Second
	change   = 5 * time.Second
	deletion = 3 * time.Second

	// Active is the time over which the requests are spread evenly.
	Active = growth + change + deletion
	// Idle is the time without requests that follows. At its end, every short TTL expired at least 5 seconds ago.
	Idle = maxShortTTL + 5*time.Second

	maxShortTTL = 3 * time.Second
	mib         = 1 << 20
)

// App is an application and the way its server is deployed.
type App struct {
	Seed      uint64
	Databases int    // client i uses database or tenant i modulo Databases
	Tenants   bool   // the databases are tenants, on a server that has them
	MaxMemory int    // in bytes; 0 means no limit
	Policy    string // maxmemory-policy
	Replica   bool
	AOF       bool
	BusyCPU   bool
	Pipeline  int // requests per batch

	readShare float64
	datasets  []dataset
}

// Draw returns the application of a seed.
func Draw(seed uint64) App {
	rng := rand.New(rand.NewPCG(seed, Version))
	a := App{
		Seed:      seed,
		Databases: pick(rng, 1, 1, 1, 1, 2, 4, 8, 16),
		Policy:    "noeviction",
		Replica:   rng.Float64() < 0.15,
		AOF:       rng.Float64() < 0.2,
		BusyCPU:   rng.Float64() < 0.15,
		Pipeline:  pick(rng, 32, 64),
		readShare: between(rng, 0.25, 0.6),
	}
	if a.Databases > 1 && rng.Float64() < 0.25 {
		a.Tenants = true
		a.Replica = true // tenants need three voters, one of which is a replica
	}
	limited := rng.Float64() < 0.5
	if limited {
		a.Policy = pick(rng, "allkeys-lru", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-ttl", "noeviction", "noeviction")
	}
	a.datasets = make([]dataset, pick(rng, 1, 2, 2, 3, 3, 4))
	// Types and TTLs are rarely drawn again, so that the budget does not favor the cheap ones.
	for try := 0; try == 0 || !a.withinBudget(); try++ {
		if try > 0 && try%100_000 == 0 && len(a.datasets) > 1 { // the budget may be too small for so many
			a.datasets = a.datasets[1:]
		}
		for i := range a.datasets {
			if try%10_000 == 0 {
				a.datasets[i] = drawDataset(rng, a.Policy, i > 0)
			}
			a.datasets[i].drawAmounts(rng)
		}
	}
	switch {
	case a.evicts():
		a.MaxMemory = int(a.peakBytes()*between(rng, 0.4, 0.7)/mib) * mib
	case limited: // the live data fits, so no write needs to fail
		a.MaxMemory = int(a.peakBytes()*1.5/mib+16) * mib
	}
	return a
}

// Shrink returns the application with 1/n of its data and requests, for smoke tests.
func (a App) Shrink(n int) App {
	datasets := make([]dataset, len(a.datasets))
	for i, d := range a.datasets {
		d.records = max(d.records/n, 1)
		d.keys = max(d.keys/n, 1)
		datasets[i] = d
	}
	a.datasets = datasets
	return a
}

func (a App) evicts() bool { return a.Policy != "noeviction" }

// withinBudget reports whether the data is large enough to show waste, and needs only a fraction of a CPU.
func (a App) withinBudget() bool {
	least, traffic := 50.0*mib, 500.0*mib
	if a.evicts() {
		least = 120 * mib
	}
	if a.Replica || a.AOF {
		traffic = 250 * mib
	}
	elements, requests := 600_000, 600_000
	if a.Replica { // it repeats the work
		elements, requests = 250_000, 300_000
	}
	for _, d := range a.datasets {
		traffic -= d.writtenBytes()
		elements -= Clients * d.records * d.width
		if d.fieldTTL.isSet() { // such a field costs about twice as much
			elements -= Clients * d.records * d.width
		}
		if d.writtenBytes() < a.peakBytes()/8 { // too small to affect the result
			return false
		}
	}
	cheap := traffic >= 0 && elements >= 0 && a.Requests() <= requests
	return cheap && a.peakBytes() >= least && a.peakBytes() <= 300*mib
}

func (a App) peakBytes() (sum float64) {
	for _, d := range a.datasets {
		sum += d.peakBytes()
	}
	return sum
}

// Requests returns the number of requests in all phases. The rate is the one that fills the data sets during growth.
func (a App) Requests() int {
	var perClient float64
	for _, d := range a.datasets {
		perClient += float64(d.records) * (float64(d.requestsPerWrite()) + a.readShare/(1-a.readShare))
	}
	batches := int(perClient*Active.Seconds()/growth.Seconds())/a.Pipeline + 1
	return batches * a.Pipeline * Clients
}

// String describes the application in one line.
func (a App) String() string {
	text := fmt.Sprintf("about %.0f MiB, %dk requests", a.peakBytes()/mib, a.Requests()/1000)
	text += when(a.MaxMemory > 0, ", maxmemory %dmb %s", a.MaxMemory/mib, a.Policy)
	text += when(a.Tenants, ", %d tenants", a.Databases)
	text += when(!a.Tenants && a.Databases > 1, ", %d databases", a.Databases)
	text += when(a.Replica, ", replica") + when(a.AOF, ", AOF") + when(a.BusyCPU, ", busy CPU")
	var sets []string
	for _, d := range a.datasets {
		sets = append(sets, d.String())
	}
	return text + ": " + strings.Join(sets, "; ")
}

func when(condition bool, format string, args ...any) string {
	if !condition {
		return ""
	}
	return fmt.Sprintf(format, args...)
}

func pick[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }

func between(rng *rand.Rand, low, high float64) float64 { return low + (high-low)*rng.Float64() }

// logUniform draws an integer from low to high such that each order of magnitude is equally likely.
func logUniform(rng *rand.Rand, low, high float64) int {
	return int(low * math.Pow(high/low, rng.Float64()))
}
