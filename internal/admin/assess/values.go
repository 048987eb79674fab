package assess

import (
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
	// lastStep bounds the elements that one command asks for, and tightStep does if the source is near its maxmemory.
	lastStep  = 1000
	tightStep = 100
	// mostSteps bounds the commands for one value.
	mostSteps = 300
	// hugeElement is the mean size from which elements are not read. They take the same memory in any server.
	hugeElement = 64 << 10
)

// readSteps calls read with growing counts, until that returns false or the key's budget is used up. read also returns the
// number of elements so far.
func (p *probe) readSteps(read func(count int) (elements int, more bool)) {
	budget := p.meter.budget(p.sampledKey)
	most := lastStep
	if p.room < roomPerRead {
		most = tightStep
	}
	count := 1
	// The count follows the largest elements so far. Following the latest ones would bias reads at spread positions.
	largest := 1
	for range mostSteps {
		before := p.fetched
		elements, more := read(count)
		if !more || p.fetched >= budget {
			return
		}
		mean := p.fetched/max(elements, 1) + 1
		largest = max(largest, mean, (p.fetched-before)/count)
		count = nextCount(count, largest, min((budget-p.fetched)/mean+1, most))
	}
}

// hugeElementBytes returns the size of a short collection whose elements are too large to read, and otherwise 0. It asks
// again, because the scan's MEMORY USAGE has extrapolated from five elements.
func (p *probe) hugeElementBytes(length int64) float64 {
	limit := hugeElement * float64(length)
	if p.meter.sizing != byMemoryUsage || length == 0 || length > lastStep || p.size <= limit {
		return 0
	}
	exact := p.exactSize(length)
	if exact <= limit {
		return 0
	}
	p.large = amount{float64(length), exact}
	return exact
}

func measureString(p *probe, length int64, _ resp.Value) float64 {
	if p.typ == "string" { // and not a sketch
		p.sampleString(length)
	}
	size := len(p.name) + int(min(length, 1<<40))
	p.extent.most = float64(allocation(size) + mostKeyOverhead)
	return float64(dumpconv.EntryMemory(size, p.hasTTL))
}

// scanElements returns a part of a hash, set or sorted set. Each element has width words.
func (p *probe) scanElements(command string, width int) (words []string) {
	cursor := "0"
	p.readSteps(func(count int) (int, bool) {
		reply := p.read(command, p.name, cursor, "COUNT", strconv.Itoa(count))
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
	p.describe(slices.Collect(slices.Chunk(words, 2)), length)
	commands := [][]string{append([]string{"HSET", p.name}, words...)}
	if volatile := p.volatileFields(words); len(volatile) > 0 {
		const mostPerTTL = 64 // bytes on the source
		p.extent.most += mostPerTTL * float64(length)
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
		ttls := p.read(append([]string{"HPTTL", p.name, "FIELDS", strconv.Itoa(len(fields))}, fields...)...).Elems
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
	p.describe(slices.Collect(slices.Chunk(members, 1)), length)
	return p.storePart(len(members), length, append([]string{"SADD", p.name}, members...))
}

func measureSortedSet(p *probe, length int64, _ resp.Value) float64 {
	if bytes := p.hugeElementBytes(length); bytes > 0 {
		return bytes
	}
	words := p.scanElements("ZSCAN", 2)
	var members [][]string
	for pair := range slices.Chunk(words, 2) {
		members = append(members, pair[:1])
	}
	p.describe(members, length)
	slices.Reverse(words) // ZADD takes the score first.
	return p.storePart(len(words)/2, length, append([]string{"ZADD", p.name}, words...))
}

func formatInt(n int64) string { return strconv.FormatInt(n, 10) }
