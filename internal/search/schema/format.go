package schema

import (
	"slices"
	"strconv"
)

// Arguments returns the arguments of FT.CREATE, after the name, from which Parse makes d again, except
// for its synonyms. Equal definitions have equal arguments. This is also how a definition is stored.
func (d *Definition) Arguments() []string {
	args := appendList([]string{"ON", d.On.String()}, "PREFIX", d.Prefixes)
	args = append(args, "LANGUAGE", d.Language, "SCORE", formatNumber(d.Score))
	for _, option := range [][2]string{
		{"FILTER", d.Filter}, {"LANGUAGE_FIELD", d.LanguageField}, {"SCORE_FIELD", d.ScoreField}, {"PAYLOAD_FIELD", d.PayloadField},
	} {
		if option[1] != "" {
			args = append(args, option[:]...)
		}
	}
	args = append(args, d.Flags()...)
	if d.OwnStopWords {
		args = appendList(args, "STOPWORDS", d.StopWords)
	}
	args = append(args, "SCHEMA")
	for i := range d.Fields {
		args = append(args, d.Fields[i].arguments()...)
	}
	return args
}

// IsExtended reports whether d has an option that release 0.4.0 lacks. A cluster refuses such a definition
// until all members are upgraded. Every new option must be listed here, and Arguments must omit it while it is unused.
func (d *Definition) IsExtended() bool {
	isNewLanguage := IsCJK(d.Language) || d.Language == "hindi"
	return isNewLanguage || d.HasPhonetic() || slices.ContainsFunc(d.Fields, func(f Field) bool { return f.Type == GeoShape })
}

// IsCJK reports whether a language, in lower case, is Chinese, Japanese or Korean.
func IsCJK(language string) bool {
	return language == "chinese" || language == "japanese" || language == "korean"
}

func (f *Field) arguments() []string {
	args := []string{f.Path, "AS", f.Name, f.Type.String()}
	switch {
	case f.Type == Text:
		args = append(args, "WEIGHT", formatNumber(f.Weight))
		if f.Phonetic != "" {
			args = append(args, "PHONETIC", f.Phonetic)
		}
	case f.Type == Tag && f.Separator != 0:
		args = append(args, "SEPARATOR", string([]byte{f.Separator}))
	case f.Type == GeoShape:
		args = append(args, f.System.String())
	case f.Type == Vector:
		args = appendList(args, f.Vector.Algorithm.String(), f.Vector.attributes())
	}
	return append(args, f.Flags()...)
}

func (v VectorOptions) attributes() []string {
	args := []string{"TYPE", v.Type.String(), "DIM", strconv.Itoa(v.Dim), "DISTANCE_METRIC", v.Metric.String()}
	if v.Algorithm == HNSW {
		args = append(args, "M", strconv.Itoa(v.M), "EF_CONSTRUCTION", strconv.Itoa(v.EFConstruction),
			"EF_RUNTIME", strconv.Itoa(v.EFRuntime), "EPSILON", formatNumber(v.Epsilon))
	}
	return args
}

func appendList(args []string, keyword string, list []string) []string {
	return append(append(args, keyword, strconv.Itoa(len(list))), list...)
}

func formatNumber(n float64) string { return strconv.FormatFloat(n, 'g', -1, 64) }
