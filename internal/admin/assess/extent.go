package assess

import (
	"math/bits"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// This file checks a part of a collection against the memory that the source reports, which also has the unread elements.

// layout describes how Redis and Valkey store the elements of a long collection.
type layout struct {
	overhead     int // at most, for each element
	nodeBytes    int // of a listpack with several elements, or 0 if each word has its own allocation
	nodeOverhead int // at most, in MEMORY USAGE
	// mostWalked is the greatest length for MEMORY USAGE with SAMPLES 0, which then takes some tens of milliseconds at most.
	mostWalked int64
}

var layouts = map[string]layout{
	"hash":   {48, 0, 0, 250_000},
	"set":    {48, 0, 0, 250_000},
	"zset":   {128, 0, 0, 250_000},
	"list":   {4, 8 << 10, 64, 2_000_000},
	"stream": {16, 4 << 10, 512, 2_000_000},
}

// extent is the range of the memory that a value takes on the source, if its unread elements are like the others.
type extent struct{ least, most float64 }

// allocation rounds a size up as jemalloc does, whose size classes are the coarsest of the usual allocators.
func allocation(size int) int {
	step := max(1<<bits.Len(uint(size))/8, 16)
	return (size + step - 1) / step * step
}

// describe sets the extent and the large values of a collection from some of its elements.
func (p *probe) describe(elements [][]string, length int64) {
	const header = 6 // of a string
	if len(elements) == 0 {
		return
	}
	l := layouts[p.typ]
	var least, packed, allocated int
	var large amount
	for _, words := range elements {
		size := 0
		for _, word := range words {
			size += len(word)
			allocated += allocation(len(word) + header)
			if _, isInteger := resp.ParseInt([]byte(word)); !isInteger {
				least += len(word)
			}
		}
		packed += size + 2*len(words)
		if size > largeValue {
			large.keys++
			large.size += float64(size)
		}
	}
	each := float64(allocated)/float64(len(elements)) + float64(l.overhead)
	if l.nodeBytes > 0 {
		size := packed/len(elements) + l.overhead
		inNode := max(l.nodeBytes/size, 1)
		each = float64(allocation(inNode*size)+l.nodeOverhead) / float64(inNode)
	}
	scale := float64(length) / float64(len(elements))
	p.extent = extent{scale * float64(least), each*float64(length) + float64(mostKeyOverhead+len(p.name))}
	p.large = amount{scale * large.keys, scale * large.size}
	const longElement = 128 // The overhead of shorter ones is too uncertain.
	switch {
	case p.typ == "list" && p.mayCompress:
		p.extent.least = 0
	case l.nodeBytes > 0 && least >= longElement*len(elements):
		p.expected = (scale*float64(packed) + p.extent.most) / 2
	}
}

// exactSize asks for the memory of all elements. It returns 0 if that is withheld or would block the source for long.
func (p *probe) exactSize(length int64) float64 {
	const quickWalk = 5000
	if p.exact > 0 || p.meter.sizing != byMemoryUsage || length > layouts[p.typ].mostWalked {
		return p.exact
	}
	reads := 1
	if length > quickWalk {
		reads = mostReads
	}
	p.exact = float64(client.IntegerOf(p.send(request{[]string{"MEMORY", "USAGE", p.name, "SAMPLES", "0"}, reads})))
	return p.exact
}

// corrected adjusts the bytes that were extrapolated from a part of a collection, if its exact size is not as expected.
func (p *probe) corrected(bytes float64, length int64) float64 {
	const slack = 1.05 // The extent is approximate.
	if p.extent.most == 0 {
		return bytes
	}
	switch exact := p.exactSize(length); {
	case p.expected > 0 && exact > slack*p.expected:
		return bytes + exact - slack*p.expected
	case p.expected > 0 && exact > 0 && slack*exact < p.expected:
		return p.shrink(bytes, exact/p.expected)
	case exact > slack*p.extent.most: // Large elements were missed. They take the same memory in any server.
		return bytes + exact - p.extent.most
	case exact > 0 && exact < p.extent.least:
		return p.shrink(bytes, exact/p.extent.least)
	}
	return bytes
}

// shrink corrects for a part that had more than its share of large elements.
func (p *probe) shrink(bytes, factor float64) float64 {
	p.large = amount{factor * p.large.keys, factor * p.large.size}
	p.extent.least *= factor
	return factor * bytes
}
