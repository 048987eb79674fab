//go:build integration && !race

package mixed

import (
	"crypto/sha1"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/testing/difftest"
	"clusternode/slots"
)

const (
	databases = 3
	// shortTTL is the longest TTL that ends during a run. All others are weeks.
	shortTTL = 30 * time.Millisecond
	longTTL  = 5_000_000 // seconds

	slowBody = "for i = 1, 40000 do end return redis.call('TYPE', KEYS[1])"
	// runBody runs the commands in ARGV, each of which follows its length. Length 0 is a slow step.
	runBody = `local i, out = 1, {}
while i <= #ARGV do
  local n = tonumber(ARGV[i])
  if n == 0 then for j = 1, 40000 do end else out[#out + 1] = redis.pcall(unpack(ARGV, i + 1, i + n)) end
  i = i + n + 1
end
return out`
	copyBody = "local v = redis.call('DUMP', KEYS[1]) return v and redis.call('RESTORE', KEYS[2], ARGV[1], v, 'REPLACE')"
	// scratchBody builds the name of a key that exists only while it runs. No other client may see that key.
	scratchBody = "local k = KEYS[1] .. '" + scratchSuffix + "' redis.call('SET', k, 1) " +
		"for i = 1, tonumber(ARGV[1]) do end return redis.call('DEL', k)"
	scratchSuffix = ":scratch"
	library       = "#!lua name=mixed\nredis.register_function('run', function(KEYS, ARGV) " + runBody + " end)\n" +
		"redis.register_function{function_name = 'slow', flags = {'no-writes'}, callback = function(KEYS) " + slowBody + " end}"
	helloPayload = "\x00\x05hello\x0a\x00\x63\x72\xdf\x76\x65\x34\x20\x0a"
)

var (
	tags  = []string{"{a}", "{a}", "{b}"}
	kinds = []string{"string", "number", "hash", "list", "set", "zset", "geo", "hll", "stream", "array", "bloom", "vectors", "cuckoo", "cms", "topk", "tdigest", "suggest", "timeseries"}
)

// expansion is a compiled template.
type expansion = func(*rand.Rand, func(string) []string) []string

var compiled = sync.OnceValue(func() map[string]expansion {
	all := map[string]expansion{}
	for _, f := range append(slices.Clone(families), rare, bulky) {
		for _, text := range f.templates {
			all[text] = difftest.Compile(text)
		}
	}
	return all
})

// keyed are the commands of the families that have a kind of key.
var keyed = sync.OnceValue(func() map[string]bool {
	names := map[string]bool{}
	for _, f := range families {
		for _, text := range f.templates {
			if name, _, _ := strings.Cut(text, " "); slices.Contains(kinds, f.kind) {
				names[name] = true
			}
		}
	}
	return names
})

// target is what commands need to know about the nodes.
type target struct {
	cluster  bool
	pinned   bool   // all databases but 0
	id       string // of the primary
	sinkPort int    // of the server that MIGRATE sends keys to
}

// batch is the commands that a connection sends at once.
type batch struct {
	commands [][]string
	modal    bool
	pause    time.Duration // before it is sent
}

// style is the kind of load in a round.
type style int

const (
	general   style = iota
	light           // only fast commands, which reach more states of the data
	contended       // short pipelines that queue behind slow commands on one slot
	styles
)

// role is what a connection sends in a contended round.
type role uint64

const (
	slowOnly role = iota
	fastThenSlow
	fastThenGlobal
	roles
)

// generator makes the batches of one connection.
type generator struct {
	target
	style style
	role  role
	rng   *rand.Rand
	edges *difftest.Generator
	steps []difftest.Step // that edges has made and that are not used yet
	tag   string          // of the current command or transaction
	kind  string          // that the current template prefers
	// enlarge may replace a word of a template. It returns nil otherwise, and may be nil.
	enlarge func(word string) []string
	latest  string // the kind of the last key
}

func newGenerator(to target, seed, stream uint64) *generator {
	rng := rand.New(rand.NewPCG(seed, stream))
	return &generator{target: to, role: role(stream) % roles, rng: rng, edges: difftest.NewGenerator("redis8", rng.Uint64())}
}

func (g *generator) pick(from ...string) string { return from[g.rng.IntN(len(from))] }
func (g *generator) oneIn(n int) bool           { return g.rng.IntN(n) == 0 }
func (g *generator) below(n int) string         { return strconv.Itoa(g.rng.IntN(n)) }

// contendedBatch returns a command that is slow or takes the global lock, often after two fast ones.
// Each connection keeps its role, so that the queue of the slot always has all three kinds.
func (g *generator) contendedBatch() (b batch) {
	g.tag = tags[0]
	if g.role != slowOnly {
		fast := family{kind: "string", templates: []string{"GET key ; GET key"}}
		for range 1 + g.rng.IntN(2) {
			if g.oneIn(4) {
				fast = g.family(func(f family) bool { return slices.Contains(kinds, f.kind) })
			}
			b.commands = append(b.commands, g.expand(fast)...)
		}
	}
	last := g.family(func(f family) bool { return f.kind == "large" })
	if g.role == fastThenGlobal {
		b.pause = 10 * time.Millisecond // the global lock would otherwise keep the queues short
		if last = (family{templates: []string{"MULTI ; INFO KEYSPACE ; EXEC"}}); g.oneIn(3) {
			last = g.family(func(f family) bool { return f.heavy && f.kind != "large" })
		}
	}
	b.commands = append(b.commands, g.expand(last)...)
	return b
}

func (g *generator) batch() (b batch) {
	if g.style == contended {
		return g.contendedBatch()
	}
	for range 1 + g.rng.IntN(1+g.rng.IntN(16)) {
		g.tag = g.pick(tags...)
		switch g.rng.IntN(16) {
		case 0, 1:
			b.commands = append(b.commands, []string{"MULTI"})
			for range 1 + g.rng.IntN(5) {
				if g.oneIn(8) {
					b.commands = append(b.commands, g.script())
				} else {
					g.add(&b)
				}
			}
			b.commands = append(b.commands, []string{"EXEC"})
		case 2, 3:
			b.commands = append(b.commands, g.script())
		case 4:
			b.commands = append(b.commands, g.edgeCase())
		default:
			g.add(&b)
		}
	}
	return b
}

// family chooses one of the wanted families by weight.
func (g *generator) family(wanted func(family) bool) (chosen family) {
	total := 0
	for _, f := range families {
		if !wanted(f) {
			continue
		}
		if total += f.weight; g.rng.IntN(total) < f.weight {
			chosen = f
		}
	}
	return chosen
}

// add appends the commands of a random template.
func (g *generator) add(b *batch) {
	f := g.family(func(f family) bool { return g.style != light || !f.heavy })
	b.modal = b.modal || f.modal
	b.commands = append(b.commands, g.expand(f)...)
}

func (g *generator) expand(f family) (commands [][]string) {
	g.kind = f.kind
	words := compiled()[g.pick(f.templates...)](g.rng, g.word)
	for {
		end := slices.Index(words, ";")
		if end < 0 {
			return append(commands, words)
		}
		commands, words = append(commands, words[:end]), words[end+1:]
	}
}

// script returns a script or function that runs random commands. It declares at most one of their keys.
func (g *generator) script() []string {
	args := []string{"EVAL", runBody}
	if g.oneIn(3) {
		args = []string{"FCALL", "run"}
	}
	if g.oneIn(4) {
		args = append(args, "0")
	} else {
		args = append(args, "1", g.key("string"))
	}
	for range 1 + g.rng.IntN(4) {
		if g.style != light && g.oneIn(10) {
			args = append(args, "0")
		}
		if g.oneIn(20) {
			g.tag = g.pick(tags...)
		}
		var b batch
		g.add(&b)
		for _, command := range b.commands {
			args = append(append(args, strconv.Itoa(len(command))), command...)
		}
	}
	return args
}

// edgeCase returns a command of package difftest, whose arguments are often extreme or invalid.
func (g *generator) edgeCase() []string {
	for {
		if len(g.steps) == 0 {
			g.steps = g.edges.History(200).Steps
		}
		args := g.steps[0].Args
		g.steps = g.steps[1:]
		if len(args) > 0 && keyed()[strings.ToUpper(args[0])] && !mayBlock(args) {
			return args
		}
	}
}

func mayBlock(args []string) bool {
	name := strings.ToUpper(args[0])
	return strings.HasPrefix(name, "B") && !strings.HasPrefix(name, "BIT") || slices.ContainsFunc(args, func(a string) bool { return strings.EqualFold(a, "BLOCK") })
}

func (g *generator) key(kind string) string {
	if kind == "" || g.oneIn(300) {
		kind = g.pick(kinds...)
	}
	tag := g.tag
	if (!g.cluster || g.pinned) && g.style != contended {
		tag = g.pick(tags...)
	}
	if g.latest = kind; kind == "large" {
		return tag + kind
	}
	return tag + kind + g.pick("0", "0", "1")
}

func (g *generator) value() string {
	switch g.rng.IntN(40) {
	case 0:
		return strings.Repeat(g.pick("ab", "xyz"), 1+g.rng.IntN(1500))
	case 1, 2, 3:
		return strings.Repeat("v", 60+g.rng.IntN(10))
	}
	return g.pick("", "x", "hello", "1", "-7", "2.5", "a\r\n\x00\xff")
}

// ttl returns a TTL in milliseconds.
func (g *generator) ttl() int64 {
	if g.oneIn(2) {
		return 1 + g.rng.Int64N(shortTTL.Milliseconds())
	}
	return (longTTL + g.rng.Int64N(1000)) * 1000
}

// word replaces a word of a template.
func (g *generator) word(w string) []string {
	if g.enlarge != nil {
		if words := g.enlarge(w); words != nil {
			return words
		}
	}
	switch w {
	case "fields":
		return []string{"FIELDS", "2", g.single("member"), g.single("member")}
	case "place":
		return []string{"1" + g.below(4) + "." + g.below(99), "4" + g.below(4) + "." + g.below(99)}
	case "many":
		numbers := make([]string, 2*(100+g.rng.IntN(2900)))
		for i := range numbers {
			numbers[i] = g.below(5000)
		}
		return numbers
	case "lines": // enough for a list to have inner nodes, which compress well
		return slices.Repeat([]string{strings.Repeat("line ", 100), g.value(), g.below(10)}, 20+g.rng.IntN(30))
	}
	return []string{g.single(w)}
}

func (g *generator) single(w string) string {
	switch w {
	case "key":
		return g.key(g.kind)
	case "twin": // a key of the same kind as the last one
		return g.key(g.latest)
	case "stringkey", "hashkey", "listkey", "setkey", "zsetkey", "hllkey", "timedkey":
		return g.key(strings.TrimSuffix(w, "key"))
	case "value":
		return g.value()
	case "huge":
		return strings.Repeat(g.pick("h", "large"), 50_000+g.rng.IntN(200_000))
	case "member":
		return "m" + g.below(6)
	case "lexbound":
		return g.pick("[", "(") + g.single("member")
	case "group":
		return g.pick("g0", "g0", "g1")
	case "index":
		return strconv.Itoa(g.rng.IntN(15) - 5)
	case "count":
		return strconv.Itoa(1 + g.rng.IntN(8))
	case "offset":
		return g.below(2000)
	case "score":
		return g.pick("0", "1", "2", "-1", "0.1", "-2.5", "1e17", "-0", "3.3333333333333335")
	case "side":
		return g.pick("LEFT", "RIGHT")
	case "timeout":
		return g.pick("0.001", "0.005")
	case "db":
		return g.below(databases)
	case "seconds":
		return strconv.Itoa(longTTL + g.rng.IntN(1000))
	case "millis":
		return strconv.FormatInt(g.ttl(), 10)
	case "at":
		return g.pick("1", "4102444800", "4102445800")
	case "atmillis":
		return strconv.FormatInt(time.Now().UnixMilli()+g.ttl()-5, 10)
	case "id": // few IDs, so that oldid names existing entries
		return g.pick("1-*", "1-*", "1-*", "1-*", "1-*", "1-*", "1-*", "1-"+g.below(12))
	case "oldid":
		return "1-" + g.below(1+g.rng.IntN(30))
	case "slot":
		return strconv.Itoa(int(slots.Of([]byte(g.tag))))
	case "myid":
		return g.id
	case "sinkport":
		return strconv.Itoa(g.sinkPort)
	case "payload":
		return helloPayload
	case "slowscript":
		return slowBody
	case "slowsha":
		sum := sha1.Sum([]byte(slowBody))
		return hex.EncodeToString(sum[:])
	case "scratchscript":
		return g.pick("", "#!lua\n") + scratchBody
	case "copyscript":
		return copyBody
	case "library":
		return library
	case "otherlibrary":
		return "#!lua name=other\nredis.register_function('other', function() return " + g.below(9) + " end)"
	}
	if literal, ok := strings.CutPrefix(w, "'"); ok {
		return strings.TrimSuffix(literal, "'")
	}
	if w != strings.ToUpper(w) {
		panic(fmt.Sprintf("template word %q is neither a literal nor a placeholder", w))
	}
	return w
}
