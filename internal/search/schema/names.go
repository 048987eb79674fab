package schema

// The keywords of FT.CREATE, by the values of their types.
var (
	keyTypeNames     = []string{"HASH", "JSON"}
	fieldTypeNames   = []string{"TEXT", "TAG", "NUMERIC", "GEO", "VECTOR", "GEOSHAPE"}
	systemNames      = []string{"SPHERICAL", "FLAT"}
	algorithmNames   = []string{"FLAT", "HNSW"}
	elementTypeNames = []string{"FLOAT32", "FLOAT64", "FLOAT16", "BFLOAT16", "INT8", "UINT8"}
	metricNames      = []string{"L2", "IP", "COSINE"}
	matcherNames     = []string{"dm:en", "dm:fr", "dm:pt", "dm:es"}
)

func (t KeyType) String() string          { return keyTypeNames[t] }
func (t FieldType) String() string        { return fieldTypeNames[t] }
func (a Algorithm) String() string        { return algorithmNames[a] }
func (t ElementType) String() string      { return elementTypeNames[t] }
func (s CoordinateSystem) String() string { return systemNames[s] }
func (m Metric) String() string           { return metricNames[m] }

// flag is an option without a value.
type flag struct {
	keyword string
	on      *bool
	allowed bool
}

func (d *Definition) flags() []flag {
	return []flag{
		{"NOFREQS", &d.NoFreqs, true},
		{"NOFIELDS", &d.NoFields, true},
		{"NOOFFSETS", &d.NoOffsets, true},
		{"NOHL", &d.NoHighlight, true},
	}
}

// flags has the order that Redis requires in FT.CREATE.
func (f *Field) flags() []flag {
	hasWords := f.Type == Text || f.Type == Tag
	return []flag{
		{"NOSTEM", &f.NoStem, f.Type == Text},
		{"CASESENSITIVE", &f.CaseSensitive, f.Type == Tag},
		{"WITHSUFFIXTRIE", &f.WithSuffixTrie, hasWords},
		{"INDEXEMPTY", &f.IndexEmpty, hasWords},
		{"INDEXMISSING", &f.IndexMissing, true},
		{"SORTABLE", &f.Sortable, f.Type != Vector},
		{"UNF", &f.Unnormalized, f.Type != Vector},
		{"NOINDEX", &f.NoIndex, f.Type != Vector},
	}
}

// Flags returns the keywords of the index's options that have no value and are set.
func (d *Definition) Flags() []string { return keywordsOf(d.flags()) }

// Flags returns the keywords of the field's options that have no value and are set.
func (f *Field) Flags() []string { return keywordsOf(f.flags()) }

func keywordsOf(flags []flag) (keywords []string) {
	for _, f := range flags {
		if *f.on {
			keywords = append(keywords, f.keyword)
		}
	}
	return keywords
}
