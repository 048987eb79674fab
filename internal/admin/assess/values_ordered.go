package assess

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// This file measures lists and streams. Their old and new elements often differ in size, so one that is too large to
// read completely is read in short runs at random positions.

// leastRuns is the number of positions among which the budget of a value is divided.
const leastRuns = 8

// spread yields fractions that start at random, and cover the range from 0 to 1 more evenly than random ones.
type spread float64

func (s *spread) next() float64 {
	_, fraction := math.Modf(float64(*s) + math.Phi)
	*s = spread(fraction)
	return fraction
}

// runLength returns the number of elements to read at one position, or 0 if the whole value seems to fit in the budget.
func (p *probe) runLength(read int, length int64) int {
	const longestRun = 250
	mean := p.fetched/max(read, 1) + 1
	fitting := p.meter.budget(p.sampledKey) / mean
	if read == 0 || int64(fitting) >= length {
		return 0
	}
	return max(min(fitting/leastRuns, longestRun), 1)
}

// listFits reports whether a list can be read completely. It looks at a few elements, unless the answer is clear.
func (p *probe) listFits(length int64, positions *spread) bool {
	const looks, margin = 3, 16
	budget := float64(p.meter.budget(p.sampledKey))
	if length <= looks || p.meter.sizing == byMemoryUsage && margin*p.size < budget {
		return true
	}
	for range looks {
		at := formatInt(int64(positions.next() * float64(length)))
		size := replyBytes(p.read("LRANGE", p.name, at, at))
		p.fetched = 0
		if float64(size)*float64(length) > budget {
			return false
		}
	}
	return true
}

// isCompressed reports whether the middle element of a list is much larger than its share of the list's memory.
func (p *probe) isCompressed(bytes float64, length int64) bool {
	const mostRead = 8 << 20
	mean := bytes / float64(length)
	if !p.mayCompress || length < 3 || mean > min(mostRead, float64(p.room)/4) {
		return false
	}
	return float64(len(p.read("LINDEX", p.name, formatInt(length/2)).Str)) > (1+tolerance)*mean
}

func measureList(p *probe, length int64, _ resp.Value) float64 {
	p.compressible = p.mayCompress
	if bytes := p.hugeElementBytes(length); length <= 0 || bytes > 0 && !p.isCompressed(bytes, length) {
		return bytes
	}
	var elements []string
	positions := spread(rand.Float64())
	fits := p.listFits(length, &positions)
	first := int64(positions.next() * float64(length))
	p.readSteps(func(count int) (int, bool) {
		if !fits {
			count = min(count, cmp.Or(p.runLength(len(elements), length), count), int(max(length/leastRuns, 1)))
			first = int64(positions.next() * float64(length))
		}
		// A run continues at the head, so that each element is equally likely to be read.
		for left := min(int64(count), length-int64(len(elements))); left > 0; {
			end := min(first+left, length)
			found := client.ElementTexts(p.read("LRANGE", p.name, formatInt(first), formatInt(end-1)))
			if len(found) == 0 {
				return 0, false
			}
			elements = append(elements, found...)
			left -= end - first
			first = end % length
		}
		return len(elements), int64(len(elements)) < length
	})
	p.describe(slices.Collect(slices.Chunk(elements, 1)), length)
	return p.storePart(len(elements), length, append([]string{"RPUSH", p.name}, elements...))
}

// entryID returns 0-0, which no entry has, for an invalid reply.
func entryID(entry resp.Value) client.StreamID {
	if len(entry.Elems) != 2 {
		return client.StreamID{}
	}
	id, _ := client.ParseStreamID(entry.Elems[0].Str)
	return id
}

// between returns the ID at a fraction of a stream, if its entries were added at a steady rate.
func between(first, last client.StreamID, length int64, fraction float64) client.StreamID {
	span := float64(last.Time - first.Time)
	if span == 0 {
		return client.StreamID{Time: first.Time, Sequence: first.Sequence + uint64(fraction*float64(last.Sequence-first.Sequence))}
	}
	ms, within := math.Modf(fraction * (span + 1))
	perMillisecond := float64(length) / span
	return client.StreamID{Time: first.Time + uint64(ms), Sequence: uint64(within * perMillisecond)}
}

// readEntries returns entries of a stream in the order of their IDs.
func (p *probe) readEntries(length int64) (entries []resp.Value) {
	const mostMisses = 100
	misses := 0
	seen := map[client.StreamID]bool{{}: true}
	var first, last, latest client.StreamID
	positions := spread(rand.Float64())
	p.readSteps(func(count int) (int, bool) {
		from := client.StreamID{Time: latest.Time, Sequence: latest.Sequence + 1}
		run := p.runLength(len(entries), length)
		if run > 0 {
			if last == (client.StreamID{}) {
				last = first
				for _, entry := range p.read("XREVRANGE", p.name, "+", "-", "COUNT", "1").Elems {
					last = entryID(entry)
				}
			}
			count = min(count, run)
			from = between(first, last, length, positions.next())
		}
		found := p.read("XRANGE", p.name, from.String(), "+", "COUNT", strconv.Itoa(count))
		for _, entry := range found.Elems {
			latest = entryID(entry)
			first = cmp.Or(first, latest)
			if !seen[latest] {
				seen[latest] = true
				entries = append(entries, entry)
			}
		}
		if len(found.Elems) == 0 { // A random ID may be after the last entry.
			misses++
		}
		more := len(found.Elems) > 0 || run > 0 && misses < mostMisses && !found.IsError()
		return len(entries), more && int64(len(entries)) < length
	})
	slices.SortFunc(entries, func(a, b resp.Value) int {
		x, y := entryID(a), entryID(b)
		return x.Compare(y)
	})
	return entries
}

// unevenness returns by what share the mean sizes of consecutive runs of entries deviate from the overall mean. Random IDs
// miss the entries that were added in bursts, which matters only if the sizes have changed over time.
func unevenness(entries [][]string) float64 {
	const leastRun, overhead = 50, 16
	var means []float64
	var sum, deviation float64
	for run := range slices.Chunk(entries, max(len(entries)/leastRuns+1, leastRun)) {
		size := 0
		for _, word := range slices.Concat(run...) {
			size += len(word)
		}
		mean := overhead + float64(size)/float64(len(run))
		means = append(means, mean)
		sum += mean
	}
	for _, mean := range means {
		deviation += math.Abs(mean - sum/float64(len(means)))
	}
	return deviation / sum
}

// measureStream adds the pending entries of the groups.
func measureStream(p *probe, length int64, _ resp.Value) float64 {
	const mostPerPending, mostPerGroup = 1 << 10, 4 << 10 // MEMORY USAGE of Redis 7 overstates them.
	if bytes := p.hugeElementBytes(length); bytes > 0 {
		return bytes
	}
	var commands, elements [][]string
	var previous []string
	for _, entry := range p.readEntries(length) {
		words := client.ElementTexts(entry.Elems[1])
		commands = append(commands, append([]string{"XADD", p.name, entryID(entry).String()}, words...))
		var stored []string
		for i, word := range words {
			if repeatsField := i%2 == 0 && i < len(previous) && word == previous[i]; !repeatsField {
				stored = append(stored, word)
			}
		}
		elements = append(elements, stored)
		previous = words
	}
	read := len(commands)
	var pending int64
	groups := p.read("XINFO", "GROUPS", p.name).Elems
	createGroup := []string{"XGROUP", "CREATE", p.name, "group", "0", "MKSTREAM"}
	for _, group := range groups {
		pending += client.IntegerOf(client.Field(group, "pending"))
	}
	if read == 0 {
		return p.store(createGroup)
	}
	p.describe(elements, length)
	p.extent.most += mostPerPending*float64(pending) + mostPerGroup*float64(len(groups))
	if len(groups) > 0 {
		p.expected = 0
	}
	bytes := p.storePart(read, length, commands...)
	if !p.meter.exactSizes && int64(read) < length {
		p.doubt = bytes * unevenness(elements)
	}
	if p.exact > 0 { // The correction has removed a part of the bias.
		p.doubt /= 2
	}
	if len(groups) == 0 || bytes == 0 {
		return bytes
	}
	plain := p.store(commands...)
	commands = append(commands, createGroup)
	withGroup := p.store(commands...)
	withPending := p.store(append(commands, []string{"XREADGROUP", "GROUP", "group", "consumer", "STREAMS", p.name, ">"})...)
	return bytes + max(withGroup-plain, 0)*float64(len(groups)) + max(withPending-withGroup, 0)*float64(pending)/float64(read)
}
