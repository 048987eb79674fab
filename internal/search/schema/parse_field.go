package schema

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// maxVectorArguments is far more than there are attributes.
const maxVectorArguments = 100

func readField(a *arguments, on KeyType) Field {
	f := Field{Path: a.value("SCHEMA")}
	f.Name = f.Path
	if a.accept("AS") {
		f.Name = a.value("AS")
	}
	switch {
	case f.Path == "" || f.Name == "":
		a.fail("Field name cannot be empty")
	case strings.ToUpper(f.Name) == "AS": // see beginsField
		a.fail("A field cannot be named AS. Give it another name: %.100s AS name", f.Path)
	}
	f.Type = FieldType(a.choice(fmt.Sprintf("The type of the field %.100q", f.Name), fieldTypeNames))
	switch {
	case f.Type == Text:
		f.Weight = 1
	case f.Type == Tag && on == Hash:
		f.Separator = ','
	case f.Type == Vector:
		f.Vector = readVector(a)
	case f.Type == GeoShape && a.has(0, systemNames...) && !beginsField(a):
		f.System = CoordinateSystem(a.choice("GEOSHAPE", systemNames))
	}
	for !beginsField(a) && f.readOption(a, on) {
	}
	switch { // as in Redis, these sort keys are never normalized, and FT.INFO says so
	case f.Type == Numeric:
		f.Unnormalized = f.Sortable
	case on == JSON || f.CaseSensitive:
		f.Unnormalized = f.Unnormalized || f.Sortable
	}
	return f
}

// beginsField recognizes a field whose path is the keyword of an option. In particular, it recognizes
// every field that Arguments has written, and none of its options.
func beginsField(a *arguments) bool {
	renamed := a.has(1, "AS") && !a.has(2, "AS") && a.has(3, fieldTypeNames...)
	return renamed || a.has(0, "WEIGHT", "SEPARATOR", "PHONETIC") && a.has(1, fieldTypeNames...)
}

// readOption reports false if the next word is not an option of the field.
func (f *Field) readOption(a *arguments, on KeyType) bool {
	switch {
	case f.Type == Text && a.accept("WEIGHT"):
		f.Weight = a.number("WEIGHT", maxFactor)
	case f.Type == Text && a.accept("PHONETIC"):
		f.Phonetic = readMatcher(a)
	case f.Type == Tag && a.accept("SEPARATOR"):
		f.Separator = readSeparator(a, on)
	default:
		return a.acceptFlag(f.flags()) || f.readValkeyOption(a)
	}
	return true
}

func readMatcher(a *arguments) string {
	matcher := strings.ToLower(a.value("PHONETIC"))
	if !slices.Contains(matcherNames, matcher) {
		a.fail("The PHONETIC matcher must be one of %s, not %.100q", strings.Join(matcherNames, ", "), matcher)
	}
	return matcher
}

func readSeparator(a *arguments, on KeyType) byte {
	word := a.value("SEPARATOR")
	if len(word) == 1 && word[0] != 0 {
		return word[0]
	}
	if isDefault := word == "" && on == JSON; !isDefault { // FT.INFO shows the default so, and clients send it back
		a.fail("SEPARATOR must be a single character, not %.100q", word)
	}
	return 0
}

func readVector(a *arguments) VectorOptions {
	v, vamana := VectorOptions{Algorithm: HNSW}, a.accept("SVS-VAMANA")
	if !vamana {
		v.Algorithm = Algorithm(a.choice("The vector algorithm", algorithmNames))
	}
	if v.Algorithm == HNSW {
		v = VectorOptions{Algorithm: HNSW, M: defaultM, EFConstruction: defaultEFConstruction, EFRuntime: DefaultEFRuntime, Epsilon: DefaultEpsilon}
	}
	attributes := newArguments(a.list("the vector attributes", maxVectorArguments))
	var given []string
	for len(attributes.Rest) > 0 {
		name := strings.ToUpper(attributes.value("VECTOR"))
		if !vamana || !v.readVamanaAttribute(attributes, name) {
			v.readAttribute(attributes, name)
		}
		given = append(given, name)
	}
	for _, name := range []string{"TYPE", "DIM", "DISTANCE_METRIC"} {
		if !slices.Contains(given, name) {
			attributes.fail("A VECTOR field needs the attribute %s. The count after %s includes both names and values", name, v.Algorithm)
		}
	}
	if a.Err == nil && attributes.Err != nil {
		*a = *attributes
	}
	return v
}

func (v *VectorOptions) readAttribute(a *arguments, name string) {
	switch graph := v.Algorithm == HNSW; {
	case name == "TYPE":
		v.Type = ElementType(a.choice(name, elementTypeNames))
	case name == "DIM":
		v.Dim = a.vectorSize(name, 1, MaxDim)
	case name == "DISTANCE_METRIC":
		v.Metric = Metric(a.choice(name, metricNames))
	case name == "INITIAL_CAP", name == "BLOCK_SIZE": // hints for Redis' allocator, without an effect on results
		a.integer(name, 0, math.MaxInt)
	case graph && name == "M":
		v.M = a.vectorSize(name, 2, MaxM)
	case graph && name == "EF_CONSTRUCTION":
		v.EFConstruction = a.integer(name, 1, MaxEF)
	case graph && name == "EF_RUNTIME":
		v.EFRuntime = a.integer(name, 1, MaxEF)
	case graph && name == "EPSILON":
		v.Epsilon = a.number(name, maxFactor)
	default:
		a.fail("The vector algorithm %s has no attribute %.100q", v.Algorithm, name)
	}
}
