package query

import (
	"fmt"
	"strings"

	"clusternode/internal/search/schema"
)

// namedArgument reads a value, and names it for error messages.
func (p *parser) namedArgument(name string) attribute {
	p.skipSpaces()
	a := attribute{name: name, pos: p.pos}
	a.value = p.argument()
	return a
}

// vector reads the parameter that holds a query vector for a field.
func (p *parser) vector(field int) (name string, vector []byte) {
	p.skipSpaces()
	start := p.pos
	blob := p.param()
	if p.err != nil {
		return "", nil
	}
	if want := p.def.Fields[field].Vector.BlobSize(); len(blob) != want {
		p.stop(fmt.Errorf("%s: query vector blob size (%d) does not match index's expected size (%d). It is at offset %d",
			"Error parsing vector similarity query", len(blob), want, start))
	}
	return p.src[start+1 : p.pos], []byte(blob)
}

// vectorRange parses what follows the word VECTOR_RANGE.
func (p *parser) vectorRange(name fieldName) Node {
	p.needDialect2("VECTOR_RANGE")
	r := &VectorRange{Field: p.resolve(name, schema.Vector)}
	r.Radius = p.nonNegative(p.namedArgument("radius"))
	r.Param, r.Vector = p.vector(r.Field)
	p.expect("]")
	return r
}

// knn parses =>[KNN k @field $vector options] and its attributes.
func (p *parser) knn() *KNN {
	p.needDialect2("KNN")
	p.expect("=>")
	p.expect("[")
	if !p.keyword("KNN") {
		p.fail("expected KNN")
	}
	k := &KNN{K: p.integer(p.namedArgument("k"), 0)}
	name := p.fieldName()
	k.Field = p.resolve(name, schema.Vector)
	k.Param, k.Vector = p.vector(k.Field)
	k.As = "__" + name.name + "_score"
	for p.skipSpaces(); p.wordAt(0); p.skipSpaces() {
		p.setKNN(k, p.namedArgument(strings.ToLower(p.word())))
	}
	p.expect("]")
	if p.atAttributes() {
		p.attributes(func(a attribute) { p.setKNN(k, a) })
	}
	return k
}

func (p *parser) setKNN(k *KNN, a attribute) {
	switch a.name {
	case "as", "yield_distance_as":
		k.As = a.value
	case "ef_runtime", "search_window_size":
		k.EFRuntime = p.integer(a, 1)
		if p.err == nil && p.def.Fields[k.Field].Vector.Algorithm != schema.HNSW {
			p.failAt(a.pos, "Error parsing vector similarity parameters", "EF_RUNTIME needs an HNSW field")
		}
	case "batch_size":
		k.BatchSize = p.integer(a, 1)
	case "hybrid_policy":
		switch strings.ToUpper(a.value) {
		case "ADHOC_BF":
			k.Policy = Scan
		case "BATCHES":
			k.Policy = Graph
		default:
			p.invalid(a, "ADHOC_BF or BATCHES")
		}
	case "shard_k_ratio":
		// It permits a shard to return fewer than K results. Returning all of them satisfies it.
		if ratio := p.nonNegative(a); ratio == 0 || ratio > 1 {
			p.invalid(a, "above 0 and at most 1")
		}
	default:
		p.unknownAttribute(a)
	}
}

func checkDistanceNames(q *Query, def *schema.Definition) error {
	seen := map[string]bool{}
	for _, name := range q.Distances() {
		if def.FieldIndex(name) >= 0 {
			return fmt.Errorf("%s `%s` already exists in schema. Change the name of a distance", "Property", clip(name))
		}
		if seen[name] {
			return fmt.Errorf("%s `%s` specified more than once. Change the name of a distance", "Property", clip(name))
		}
		seen[name] = true
	}
	return nil
}
