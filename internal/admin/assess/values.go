package assess

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/resp"
)

// valueType says how to measure the values of one type.
type valueType struct {
	// command, followed by a key, gives the length of a value in constant time. length reads its reply.
	command string
	length  func(resp.Value) int64
	unit    float64 // the typical bytes for each unit of the length
	// dumps means that a small value is measured through DUMP, if the source allows that.
	dumps bool
	// measure returns the bytes of a value in clusternode, or 0. It gets the length and the reply that had it. It may be nil.
	measure func(p *probe, length int64, reply resp.Value) float64
}

func (t valueType) lengthCommand(key string) []string { return append(strings.Fields(t.command), key) }

// valueTypes is keyed by the replies of TYPE.
var valueTypes = map[string]valueType{
	"string": {"STRLEN", client.IntegerOf, 1, false, measureString},
	"hash":   {"HLEN", client.IntegerOf, 40, false, measureHash},
	"set":    {"SCARD", client.IntegerOf, 24, false, measureSet},
	"zset":   {"ZCARD", client.IntegerOf, 48, false, measureSortedSet},
	"list":   {"LLEN", client.IntegerOf, 32, false, measureList},
	"stream": {"XLEN", client.IntegerOf, 48, false, measureStream},

	"ReJSON-RL": {"JSON.DEBUG MEMORY", client.IntegerOf, 1, true, measureJSON},
	"MBbloom--": {"BF.INFO", field("Size"), 1, true, measureSketch},
	"bloomfltr": {"BF.INFO", field("Size"), 1, true, measureSketch}, // of valkey-bloom
	"MBbloomCF": {"CF.INFO", field("Size"), 1, true, measureSketch},
	"CMSk-TYPE": {"CMS.INFO", countMinBytes, 1, true, measureSketch},
	"TopK-TYPE": {"TOPK.INFO", topKBytes, 1, true, measureSketch},
	"TDIS-TYPE": {"TDIGEST.INFO", field("Memory usage"), 1, true, measureDigest},
	"TSDB-TYPE": {"TS.INFO", field("totalSamples"), 8, true, measureSeries},
	"vectorset": {"VINFO", vectorSetBytes, 1, true, measureVectorSet},
	"array":     {"ARCOUNT", client.IntegerOf, 24, true, measureArray},
	"trietype0": {"FT.SUGLEN", client.IntegerOf, 48, true, nil},
}

const (
	// firstStep and lastStep bound the elements that one command asks for.
	firstStep = 16
	lastStep  = 1000
	// hugeElement is the mean size from which elements are not read. They take the same memory in any server.
	hugeElement = 64 << 10
)

// readSteps calls read with growing counts, until that returns false or the key's budget is used up. read also returns the
// number of elements so far.
func (p *probe) readSteps(read func(count int) (elements int, more bool)) {
	budget := p.meter.budget(p.sampledKey)
	for count := firstStep; ; {
		elements, more := read(count)
		if !more || p.fetched >= budget {
			return
		}
		fit := (budget - p.fetched) / (p.fetched/max(elements, 1) + 1)
		count = min(fit+1, lastStep)
	}
}

// hugeElementBytes returns the size of a short collection whose elements are too large to read, and otherwise 0. It asks
// again, because the scan's MEMORY USAGE has extrapolated from five elements.
func (p *probe) hugeElementBytes(length int64) float64 {
	limit := hugeElement * float64(length)
	if p.meter.sizing != byMemoryUsage || length == 0 || length > lastStep || p.size <= limit {
		return 0
	}
	exact := float64(client.IntegerOf(p.ask("MEMORY", "USAGE", p.name, "SAMPLES", "0")))
	if exact <= limit {
		return 0
	}
	return exact
}

func measureString(p *probe, length int64, _ resp.Value) float64 {
	return float64(dumpconv.EntryMemory(len(p.name)+int(min(length, 1<<40)), p.hasTTL))
}

// scanElements returns a part of a hash, set or sorted set. Each element has width words.
func (p *probe) scanElements(command string, width int) (words []string) {
	cursor := "0"
	p.readSteps(func(count int) (int, bool) {
		reply := p.ask(command, p.name, cursor, "COUNT", strconv.Itoa(count))
		if len(reply.Elems) != 2 {
			return 0, false
		}
		cursor = reply.Elems[0].Str
		words = append(words, client.ElementTexts(reply.Elems[1])...)
		return len(words) / width, cursor != "0"
	})
	return words[:len(words)-len(words)%width]
}

func measureHash(p *probe, length int64, _ resp.Value) float64 {
	if bytes := p.hugeElementBytes(length); bytes > 0 {
		return bytes
	}
	words := p.scanElements("HSCAN", 2)
	commands := [][]string{append([]string{"HSET", p.name}, words...)}
	if volatile := p.volatileFields(words); len(volatile) > 0 {
		commands = append(commands, append([]string{"HEXPIRE", p.name, "86400", "FIELDS", strconv.Itoa(len(volatile))}, volatile...))
	}
	return p.storePart(len(words)/2, length, commands...)
}

// volatileFields returns those fields of a hash that have a TTL.
func (p *probe) volatileFields(fieldsAndValues []string) (volatile []string) {
	if !p.meter.fieldTTLs {
		return nil
	}
	for pairs := range slices.Chunk(fieldsAndValues, 2*lastStep) {
		var fields []string
		for pair := range slices.Chunk(pairs, 2) {
			fields = append(fields, pair[0])
		}
		ttls := p.ask(append([]string{"HPTTL", p.name, "FIELDS", strconv.Itoa(len(fields))}, fields...)...).Elems
		for i, ttl := range ttls[:min(len(ttls), len(fields))] {
			if client.IntegerOf(ttl) > 0 {
				volatile = append(volatile, fields[i])
			}
		}
	}
	return volatile
}

func measureSet(p *probe, length int64, _ resp.Value) float64 {
	if bytes := p.hugeElementBytes(length); bytes > 0 {
		return bytes
	}
	members := p.scanElements("SSCAN", 1)
	return p.storePart(len(members), length, append([]string{"SADD", p.name}, members...))
}

func measureSortedSet(p *probe, length int64, _ resp.Value) float64 {
	if bytes := p.hugeElementBytes(length); bytes > 0 {
		return bytes
	}
	words := p.scanElements("ZSCAN", 2)
	slices.Reverse(words) // ZADD takes the score first.
	return p.storePart(len(words)/2, length, append([]string{"ZADD", p.name}, words...))
}

// measureList reads a long list at random positions, because old and new elements may differ in size.
func measureList(p *probe, length int64, _ resp.Value) float64 {
	if bytes := p.hugeElementBytes(length); bytes > 0 {
		return bytes
	}
	var elements []string
	p.readSteps(func(count int) (int, bool) {
		first := int64(len(elements))
		if length > lastStep {
			count = min(count, lastStep/4)
			first = rand.Int64N(length - int64(count) + 1)
		}
		reply := p.ask("LRANGE", p.name, formatInt(first), formatInt(first+int64(count)-1))
		elements = append(elements, client.ElementTexts(reply)...)
		return len(elements), len(reply.Elems) > 0 && int64(len(elements)) < length
	})
	elements = elements[:min(int64(len(elements)), max(length, 0))]
	push := append([]string{"RPUSH", p.name}, elements...)
	return p.storePart(len(elements), length, push)
}

// measureStream reads the oldest and the newest entries, and adds the pending entries of the groups.
func measureStream(p *probe, length int64, _ resp.Value) float64 {
	if bytes := p.hugeElementBytes(length); bytes > 0 {
		return bytes
	}
	var oldest, newest []resp.Value
	p.readSteps(func(count int) (int, bool) {
		list, args := &oldest, []string{"XRANGE", p.name, "-", "+"}
		if len(newest) < len(oldest) {
			list, args = &newest, []string{"XREVRANGE", p.name, "+", "-"}
		}
		skip := min(len(*list), 1) // Exclusive ranges need Redis 6.2.
		if skip > 0 {
			args[2] = entryID((*list)[len(*list)-1])
		}
		count = int(min(int64(count), length-int64(len(oldest)+len(newest))))
		found := p.ask(append(args, "COUNT", strconv.Itoa(count+skip))...).Elems
		*list = append(*list, found[min(skip, len(found)):]...)
		read := len(oldest) + len(newest)
		return read, len(found) > skip && int64(read) < length
	})
	slices.Reverse(newest)
	var commands [][]string
	for _, entry := range slices.Concat(oldest, newest) {
		if len(entry.Elems) == 2 {
			commands = append(commands, append([]string{"XADD", p.name, entryID(entry)}, client.ElementTexts(entry.Elems[1])...))
		}
	}
	read := len(commands)
	var pending int64
	groups := p.ask("XINFO", "GROUPS", p.name).Elems
	createGroup := []string{"XGROUP", "CREATE", p.name, "group", "0", "MKSTREAM"}
	for _, group := range groups {
		pending += client.IntegerOf(client.Field(group, "pending"))
	}
	if read == 0 {
		return p.store(createGroup)
	}
	bytes := p.storePart(read, length, commands...)
	if len(groups) == 0 || bytes == 0 {
		return bytes
	}
	plain := p.store(commands...)
	commands = append(commands, createGroup)
	withGroup := p.store(commands...)
	withPending := p.store(append(commands, []string{"XREADGROUP", "GROUP", "group", "consumer", "STREAMS", p.name, ">"})...)
	return bytes + max(withGroup-plain, 0)*float64(len(groups)) + max(withPending-withGroup, 0)*float64(pending)/float64(read)
}

func entryID(entry resp.Value) string {
	if len(entry.Elems) == 0 {
		return ""
	}
	return entry.Elems[0].Str
}

func formatInt(n int64) string { return strconv.FormatInt(n, 10) }
