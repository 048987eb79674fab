package schema

import (
	"reflect"
	"slices"
)

// KeyType is the type of the keys that an index covers.
type KeyType uint8

// The values of ON.
const (
	Hash KeyType = iota
	JSON
)

// Definition describes an index.
type Definition struct {
	Name     string
	On       KeyType
	Prefixes []string // at least one; the empty prefix covers all keys
	Filter   string   // an expression that a document must satisfy, or empty

	Language      string // in lower case
	LanguageField string
	Score         float64
	ScoreField    string
	PayloadField  string

	// StopWords replace the default list if OwnStopWords is set.
	StopWords    []string
	OwnStopWords bool
	// Synonyms maps a term in lower case to the IDs of its groups.
	Synonyms map[string][]string

	NoOffsets, NoHighlight, NoFields, NoFreqs bool

	// Fields are identified by their position. FT.ALTER only appends.
	Fields []Field
}

// FieldIndex returns the position of the field with this name, or -1.
func (d *Definition) FieldIndex(name string) int {
	for i := range d.Fields {
		if d.Fields[i].Name == name {
			return i
		}
	}
	return -1
}

// MayHaveCJK reports whether a document can be in Chinese, Japanese or Korean.
func (d *Definition) MayHaveCJK() bool { return IsCJK(d.Language) || d.LanguageField != "" }

// HasPhonetic reports whether a field has the option PHONETIC.
func (d *Definition) HasPhonetic() bool {
	for i := range d.Fields {
		if d.Fields[i].Phonetic != "" {
			return true
		}
	}
	return false
}

// Extends reports whether d is older with at most more fields and other synonyms, as after FT.ALTER and FT.SYNUPDATE.
func (d *Definition) Extends(older *Definition) bool {
	if len(d.Fields) < len(older.Fields) {
		return false
	}
	before := *d
	before.Synonyms, before.Fields = older.Synonyms, d.Fields[:len(older.Fields)]
	return reflect.DeepEqual(&before, older)
}

// FieldType says how a field is indexed.
type FieldType uint8

// The types of fields.
const (
	Text FieldType = iota
	Tag
	Numeric
	Geo
	Vector
	GeoShape
)

// CoordinateSystem says how the coordinates of a GEOSHAPE field are meant.
type CoordinateSystem uint8

// The coordinate systems.
const (
	Spherical CoordinateSystem = iota // longitude and latitude
	FlatSystem
)

// Field is one attribute of the schema.
type Field struct {
	Path string // a hash field or a JSON path
	Name string // the name after AS, or else Path
	Type FieldType

	Sortable, Unnormalized, NoIndex          bool
	IndexEmpty, IndexMissing, WithSuffixTrie bool

	Weight   float64 // TEXT
	NoStem   bool    // TEXT
	Phonetic string  // TEXT; a matcher such as dm:en, or empty

	Separator     byte // TAG; 0 means that a value is one tag
	CaseSensitive bool // TAG

	Vector VectorOptions
	System CoordinateSystem // GEOSHAPE
}

// Algorithm is the kind of a vector index.
type Algorithm uint8

// The algorithms.
const (
	Flat Algorithm = iota
	HNSW
)

// ElementType is the type of a vector's elements, which are little-endian.
type ElementType uint8

// The values of TYPE.
const (
	Float32 ElementType = iota
	Float64
	Float16
	BFloat16
	Int8
	Uint8
)

// Size returns the bytes of one element.
func (t ElementType) Size() int { return [...]int{4, 8, 2, 2, 1, 1}[t] }

// Metric is a distance between vectors.
type Metric uint8

// The values of DISTANCE_METRIC.
const (
	L2           Metric = iota // the squared Euclidean distance
	InnerProduct               // 1 minus the dot product
	Cosine                     // 1 minus the cosine
)

// VectorOptions are the attributes of a VECTOR field.
type VectorOptions struct {
	Algorithm Algorithm
	Type      ElementType
	Metric    Metric
	Dim       int

	M, EFConstruction, EFRuntime int     // HNSW
	Epsilon                      float64 // HNSW
}

// BlobSize returns the bytes of one vector.
func (v VectorOptions) BlobSize() int { return v.Dim * v.Type.Size() }

// HasTextFrom reports whether a field at position first or later has indexed text.
func (d *Definition) HasTextFrom(first int) bool {
	isIndexedText := func(f Field) bool { return f.Type == Text && !f.NoIndex }
	return slices.ContainsFunc(d.Fields[min(first, len(d.Fields)):], isIndexedText)
}
