package isolation

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/tenant"
	"clusternode/internal/trait"
	"clusternode/resp"
	"clusternode/slots"
)

// Most commands store about as much as their arguments have. This file estimates the others, so that they can be refused
// before they run: those that copy stored values, and those with a size among their arguments.

// sizes has the commands of the second kind. Each function returns about how large the value becomes.
var sizes = map[string]func(args [][]byte) float64{
	"setrange":       func(a [][]byte) float64 { return argument(a, 2) },
	"setbit":         func(a [][]byte) float64 { return argument(a, 2) / 8 },
	"bitfield":       bitfieldSize,
	"bf.reserve":     func(a [][]byte) float64 { return bloomSize(argument(a, 3), argument(a, 2)) },
	"bf.insert":      func(a [][]byte) float64 { return bloomSize(option(a, "capacity"), option(a, "error")) },
	"cf.reserve":     func(a [][]byte) float64 { return 2 * argument(a, 2) },
	"cf.insert":      func(a [][]byte) float64 { return 2 * option(a, "capacity") },
	"cf.insertnx":    func(a [][]byte) float64 { return 2 * option(a, "capacity") },
	"cms.initbydim":  func(a [][]byte) float64 { return 4 * argument(a, 2) * argument(a, 3) },
	"cms.initbyprob": func(a [][]byte) float64 { return 8 / argument(a, 2) * math.Ceil(-math.Log2(argument(a, 3))) },
	"topk.reserve":   func(a [][]byte) float64 { return 24*argument(a, 2) + 8*argument(a, 3)*argument(a, 4) },
	"tdigest.create": func(a [][]byte) float64 { return 100 * option(a, "compression") },
	"tdigest.merge":  func(a [][]byte) float64 { return 100 * option(a, "compression") },
}

// argument returns a positive number, or 0 if the handler will report an error.
func argument(args [][]byte, i int) float64 {
	if i >= len(args) || len(args[i]) > 64 {
		return 0
	}
	n, err := strconv.ParseFloat(string(bytes.TrimPrefix(args[i], []byte("#"))), 64)
	if err != nil || !(n > 0) {
		return 0
	}
	return n
}

func isWord(arg []byte, word string) bool {
	return len(arg) == len(word) && bytes.EqualFold(arg, []byte(word))
}

func option(args [][]byte, name string) (value float64) {
	for i := 2; i < len(args) && !isWord(args[i], "items"); i++ {
		if isWord(args[i], name) {
			value = argument(args, i+1)
		}
	}
	return value
}

func bitfieldSize(args [][]byte) (size float64) {
	for i := 2; i+2 < len(args); i++ {
		if !isWord(args[i], "set") && !isWord(args[i], "incrby") {
			continue
		}
		bits := argument(args, i+2)
		if bytes.HasPrefix(args[i+2], []byte("#")) && len(args[i+1]) > 1 {
			bits *= argument([][]byte{args[i+1][1:]}, 0)
		}
		size = max(size, bits/8)
	}
	return size
}

func bloomSize(capacity, errorRate float64) float64 {
	if errorRate == 0 || errorRate >= 1 {
		errorRate = 0.01
	}
	return capacity * -math.Log(errorRate/2) / (math.Ln2 * math.Ln2) / 8
}

// copies reports whether a command can store what it reads from other keys.
func copies(spec *core.Spec) bool {
	if len(spec.Keys) < 2 || !spec.Is(core.DenyOOM) {
		return false
	}
	for _, k := range spec.Keys {
		if k.Flags&core.KeyRO != 0 {
			return true
		}
	}
	return false
}

// amplifies reports whether a command can store much more than its arguments have.
func amplifies(spec *core.Spec) bool {
	return spec.Is(core.DenyOOM) && (copies(spec) || sizes[spec.Name] != nil)
}

// NeedsGrowth reports whether the size of a command says too little about what it stores.
func NeedsGrowth(spec *core.Spec) bool { return spec.Traits.Has(trait.Amplifies) }

// Growth estimates how much a sequence of commands adds to the keys, beyond its arguments. The zero value is ready for use.
type Growth struct {
	sizes    map[growingKey]int64 // after the commands so far
	material int64                // the sum of all that they have read or created, which bounds each copy
	added    int64
	peak     int64
	selected bool // a command that selects has not been counted
}

type growingKey struct {
	db   int
	hash uint64
}

// Bytes returns the estimate.
func (g *Growth) Bytes() int64 { return g.peak }

// Add adds the command that is bound to x, with its partitions. The slots of its keys are locked.
func (g *Growth) Add(x *core.Ctx) {
	spec, keys := x.Spec, x.NamedKeys()
	if !spec.Is(core.Write) || len(keys) == 0 {
		return
	}
	if size := sizeFromArguments(x); size > g.size(&keys[0]) {
		g.material += size
		g.resize(&keys[0], size)
	}
	switch {
	case copies(spec):
		g.addCopy(x)
	case spec.Name == "del" || spec.Name == "unlink":
		for i := range keys {
			if _, known := g.sizes[nameOf(&keys[i])]; known {
				g.resize(&keys[i], 0)
			}
		}
	case spec.Name == "rename" || spec.Name == "renamenx":
		g.move(&keys[0], &keys[1])
	case spec.Name == "move":
		g.move(&keys[0], inDatabase(x, &keys[0], argument(x.Args, 2)))
	case spec.Is(core.DenyOOM): // the arguments count only if they are copied later
		length := int64(0)
		for _, arg := range x.Args[2:] {
			length += int64(len(arg))
		}
		g.material += length
		for i := range keys {
			g.sizes[nameOf(&keys[i])] = g.size(&keys[i]) + length/int64(len(keys))
		}
	}
}

// sizeFromArguments returns 0 for a size that the handler refuses anyway.
func sizeFromArguments(x *core.Ctx) int64 {
	estimate := sizes[x.Spec.Name]
	if estimate == nil {
		return 0
	}
	size, most := estimate(x.Args), x.Env.Settings.MaxBulk.Load()
	if x.Spec.Cats&(core.CatString|core.CatBitmap) == 0 { // see sketch.CheckMemory
		most = 2 * min(x.Env.Settings.MaxMemory.Load(), 1<<40)
	}
	if size > 0 && size < float64(min(most, 1<<40)) {
		return int64(size)
	}
	return 0
}

func (g *Growth) addCopy(x *core.Ctx) {
	positions, _ := x.Spec.KeyPositions(x.Args, nil)
	if len(positions) != len(x.Keys) {
		return
	}
	var target *core.Key
	size, first := int64(0), true
	for i, p := range positions {
		k := &x.Keys[i]
		if p.Flags&core.KeyRO == 0 {
			target = k
			continue
		}
		switch name := x.Spec.Name; {
		case first:
			size = g.size(k)
		case name == "sunionstore" || name == "zunionstore":
			size += g.size(k)
		case name == "sinterstore" || name == "zinterstore":
			size = min(size, g.size(k))
		case name != "sdiffstore" && name != "zdiffstore":
			size = max(size, g.size(k))
		}
		first = false
	}
	if target == nil {
		return
	}
	size = min(size, g.material)
	if most, limited := resultLimit(x); limited {
		size = min(size, int64(min(most, 1<<30))*elementSize)
	} else if selects(x.Spec) && !g.selected { // it is probably small, and adds no more than the tenant has already
		g.selected = true
		g.sizes[nameOf(target)] = max(g.size(target), size)
		return
	}
	if x.Spec.Name == "copy" && len(x.Args) > 4 {
		target = inDatabase(x, target, option(x.Args[1:], "db"))
	}
	g.peak = max(g.peak, g.added+size)          // the old value is freed afterwards
	g.resize(target, max(size, g.size(target))) // or stays, if the command fails
}

// elementSize is assumed for each element of a result whose length is known.
const elementSize = 256

// resultLimit returns how many elements the bound command stores at most, if its arguments say that.
func resultLimit(x *core.Ctx) (most float64, limited bool) {
	args, name := x.Args, x.Spec.Name
	byRank := name == "zrangestore"
	for i := 2; i < len(args) && (name == "sort" || name == "zrangestore" || x.Spec.Cats&core.CatGeo != 0); i++ {
		switch {
		case isWord(args[i], "limit"):
			most = argument(args, i+2)
		case isWord(args[i], "count"):
			most = argument(args, i+1)
		case isWord(args[i], "byscore"), isWord(args[i], "bylex"):
			byRank = false
		}
	}
	if byRank {
		start, _ := resp.ParseInt(args[3])
		stop, _ := resp.ParseInt(args[4])
		if (start < 0) == (stop < 0) {
			most = max(float64(stop-start)+1, 1)
		}
	}
	return most, most > 0
}

// selects reports whether a command stores an unknown part of one source.
func selects(spec *core.Spec) bool {
	return spec.Name == "zrangestore" || spec.Cats&core.CatGeo != 0 || strings.HasSuffix(spec.Name, "interstore") || strings.HasSuffix(spec.Name, "diffstore")
}

func (g *Growth) move(from, to *core.Key) {
	size := g.size(from)
	g.sizes[nameOf(from)] = 0
	g.sizes[nameOf(to)] = max(g.size(to), size)
}

// inDatabase returns a key in another of the tenant's databases.
func inDatabase(x *core.Ctx, k *core.Key, db float64) *core.Key {
	other := *k
	other.DB = x.C.Tenant().DB(int(min(db, slots.TenantDatabases-1)))
	other.Part = x.KS.Part(other.DB, other.Slot)
	return &other
}

func nameOf(k *core.Key) growingKey { return growingKey{k.DB, k.Hash} }

func (g *Growth) size(k *core.Key) int64 {
	size, known := g.sizes[nameOf(k)]
	if known {
		return size
	}
	if g.sizes == nil {
		g.sizes = map[growingKey]int64{}
	}
	size = storedSize(k)
	g.sizes[nameOf(k)] = size
	g.material += size
	return size
}

func storedSize(k *core.Key) int64 {
	e := k.Part.Find(k.Hash, k.Bytes)
	if !e.Exists() {
		return 0
	}
	return int64(e.PlainSize() + k.Part.TreeBytes(e))
}

func (g *Growth) resize(k *core.Key, size int64) {
	g.added += size - g.size(k)
	g.sizes[nameOf(k)] = size
	g.peak = max(g.peak, g.added)
}

// guardGrowth makes such a command reserve its memory, if a tenant runs it. EXEC reserves for its whole transaction.
func guardGrowth(spec *core.Spec) {
	spec.Traits |= trait.Amplifies
	run := spec.Handler
	spec.Handler = func(x *core.Ctx) {
		if !x.C.Has(core.ClientTenant) || x.Env.Settings.MaxMemory.Load() == 0 {
			run(x)
			return
		}
		var charge tenant.Charge
		defer charge.Release()
		need, t, admitted := growthOf(x), x.Env.Tenants.Find(x.C.Tenant()), true
		if x.C.Has(core.ClientInExec) && !x.C.Has(core.ClientInScript) {
			const negligible = 16 << 10
			mayBeLarge := need >= negligible || selects(x.Spec) && len(x.Keys) > 1 && storedSize(&x.Keys[0])+storedSize(&x.Keys[1]) >= negligible
			admitted = !mayBeLarge || !t.Endangers(need)
		} else if need >= tenant.SmallWork {
			admitted = t.MayStore(0, need) && charge.Reserve(t, need)
		}
		if !admitted {
			x.W.Error(tenant.ErrMemory.Error())
			return
		}
		run(x)
	}
}

// growthOf is Growth for a single command.
func growthOf(x *core.Ctx) int64 {
	if len(x.Keys) > 1 {
		var g Growth
		g.Add(x)
		return g.Bytes()
	}
	size := sizeFromArguments(x)
	if size < tenant.SmallWork || len(x.Keys) == 0 {
		return 0
	}
	return size - storedSize(&x.Keys[0])
}
