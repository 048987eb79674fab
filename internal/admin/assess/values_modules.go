package assess

import (
	"math/rand/v2"
	"slices"
	"strconv"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// This file measures the values of the newer types that are too large for DUMP, or whose source withholds it.

func integerField(info resp.Value, name string) int64 {
	return client.IntegerOf(client.Field(info, name))
}

func field(name string) func(resp.Value) int64 {
	return func(info resp.Value) int64 { return integerField(info, name) }
}

func countMinBytes(info resp.Value) int64 {
	const counter = 4
	return counter * integerField(info, "width") * integerField(info, "depth")
}

func topKBytes(info resp.Value) int64 {
	const bucket, item = 8, 40
	return bucket*integerField(info, "width")*integerField(info, "depth") + item*integerField(info, "k")
}

func vectorSetBytes(info resp.Value) int64 {
	const links = 300
	return integerField(info, "size") * (links + integerField(info, "vector-dim"))
}

// measureSketch is for the types whose tables have the same size in any server.
func measureSketch(p *probe, tableBytes int64, _ resp.Value) float64 {
	return measureString(p, tableBytes, resp.Value{})
}

func measureJSON(p *probe, memory int64, _ resp.Value) float64 {
	if p.mayReadWhole(float64(memory)) {
		return p.store([]string{"JSON.SET", p.name, "$", p.read("JSON.GET", p.name).Str})
	}
	return 0
}

// measureDigest builds a t-digest of random observations. Its size hardly grows after the first few thousand.
func measureDigest(p *probe, _ int64, info resp.Value) float64 {
	const mostObservations = 5000
	commands := [][]string{{"TDIGEST.CREATE", p.name, "COMPRESSION", client.FieldOf(info, "Compression")}}
	add := []string{"TDIGEST.ADD", p.name}
	for range min(integerField(info, "Observations"), mostObservations) {
		add = append(add, strconv.Itoa(rand.Int()))
	}
	if len(add) > 2 {
		commands = append(commands, add)
	}
	return p.store(commands...)
}

func measureSeries(p *probe, samples int64, info resp.Value) float64 {
	create := []string{"TS.CREATE", p.name, "CHUNK_SIZE", client.FieldOf(info, "chunkSize"), "ENCODING", client.FieldOf(info, "chunkType"), "LABELS"}
	for _, label := range client.Field(info, "labels").Elems {
		create = append(create, client.ElementTexts(label)...)
	}
	empty := p.store(create)
	add := []string{"TS.MADD"}
	read := 0
	from := int64(0)
	p.readSteps(func(count int) (int, bool) {
		found := p.read("TS.RANGE", p.name, formatInt(from), "+", "COUNT", strconv.Itoa(count)).Elems
		for _, sample := range found {
			if len(sample.Elems) == 2 {
				add = append(add, p.name, sample.Elems[0].Str, sample.Elems[1].Str)
				from = client.IntegerOf(sample.Elems[0]) + 1
				read++
			}
		}
		return read, len(found) == count
	})
	if read == 0 {
		return empty
	}
	return empty + max(p.store(create, add)-empty, 0)*max(float64(samples)/float64(read), 1)
}

// measureVectorSet gives random vectors to some of the set's elements, because the memory does not depend on their components.
func measureVectorSet(p *probe, _ int64, info resp.Value) float64 {
	const leastElements, mostElements, mostComponents, mostAttributes = 16, 200, 1 << 16, 16
	size := integerField(info, "size")
	components := min(integerField(info, "vector-dim"), mostComponents)
	quantization := map[string]string{"int8": "Q8", "bin": "BIN", "f32": "NOQUANT"}[client.FieldOf(info, "quant-type")]
	count := min(mostElements, leastElements+p.meter.budget(p.sampledKey)/int(max(components, 1)*4))
	names := client.ElementTexts(p.read("VRANDMEMBER", p.name, strconv.Itoa(count)))
	var attributes []string
	if integerField(info, "attributes-count") > 0 {
		for _, name := range names[:min(len(names), mostAttributes)] {
			attributes = append(attributes, p.read("VGETATTR", p.name, name).Str)
		}
	}
	var commands [][]string
	for i, name := range names {
		add := []string{"VADD", p.name, "VALUES", formatInt(components)}
		for range components {
			add = append(add, strconv.Itoa(rand.IntN(199)-99))
		}
		add = append(add, name, quantization, "M", client.FieldOf(info, "hnsw-m"), "EF", "16")
		if len(attributes) > 0 {
			add = append(add, "SETATTR", attributes[i%len(attributes)])
		}
		commands = append(commands, add)
	}
	return p.storePart(len(names), size, commands...)
}

func measureArray(p *probe, length int64, _ resp.Value) float64 {
	const lastIndex = "18446744073709551614"
	var words []string // indexes and values
	from := uint64(0)
	p.readSteps(func(count int) (int, bool) {
		before := len(words)
		for _, element := range p.read("ARSCAN", p.name, strconv.FormatUint(from, 10), lastIndex, "LIMIT", strconv.Itoa(count)).Elems {
			if len(element.Elems) == 0 {
				words = append(words, element.Str)
			}
			words = append(words, client.ElementTexts(element)...)
		}
		if len(words) < before+2 {
			return 0, false
		}
		last, err := strconv.ParseUint(words[len(words)-2], 10, 64)
		from = last + 1
		return len(words) / 2, err == nil && int64(len(words)/2) < length
	})
	return p.storePart(len(words)/2, length, slices.Concat([]string{"ARMSET", p.name}, words))
}
