package valkey

import (
	"fmt"
	"math"
	"strconv"

	"clusternode/slots"
)

// The field numbers of the message IndexSchema.
const (
	schemaName        = 1
	schemaPrefixes    = 2
	schemaKeyType     = 3
	schemaLanguage    = 4
	schemaScore       = 5
	schemaAttributes  = 6
	schemaDB          = 8 // 7 has statistics
	schemaPunctuation = 9
	schemaOffsets     = 10
	schemaStopWords   = 11
	schemaMinStemSize = 12
	schemaScoreField  = 14 // 13 is SKIPINITIALSCAN, but an index always covers all matching keys here
)

// The field numbers of the messages in it.
const (
	attributeName, attributePath, attributeIndex = 1, 2, 3

	typeVector, typeNumeric, typeTag, typeText = 1, 2, 3, 4

	tagSeparator, tagCaseSensitive         = 1, 2
	textSuffixTrie, textNoStem, textWeight = 1, 2, 3

	vectorDim, vectorMetric, vectorType, vectorHNSW, vectorFlat = 1, 3, 4, 6, 7 // 2 follows from the metric; 5 is INITIAL_CAP

	hnswM, hnswEFConstruction, hnswEFRuntime = 1, 2, 3
	flatBlockSize                            = 1
)

// decodeSchema reads an IndexSchema.
func decodeSchema(m message) Index {
	x := Index{Name: m.text(schemaName)}
	db := m.number(schemaDB)
	if db < slots.FirstTenantDB {
		x.DB = int(db)
	} else {
		m.fail(fmt.Errorf("database %d is out of range", db))
	}
	m.refuseAbove(schemaScoreField, "an option")
	var d definition
	d.add("ON", m.choice(schemaKeyType, "key type", "", "HASH", "JSON"))
	d.add(counted("PREFIX", m.texts(schemaPrefixes))...)
	d.add("LANGUAGE", m.choice(schemaLanguage, "language", "english", "english"))
	if m.has(schemaScore) {
		d.add("SCORE", formatScore(math.Float32frombits(uint32(m.number(schemaScore)))))
	}
	d.addValue("SCORE_FIELD", m.text(schemaScoreField))
	for _, v := range m.all(schemaAttributes, true) {
		d.fields = append(d.fields, decodeField(parse(v.bytes, m.err)))
	}
	if d.hasText() {
		d.addValue("PUNCTUATION", m.text(schemaPunctuation))
		d.add(counted("STOPWORDS", m.texts(schemaStopWords))...)
		d.options = flagged(d.options, "NOOFFSETS", !m.flag(schemaOffsets))
		if m.flag(schemaMinStemSize) {
			d.add("MINSTEMSIZE", m.decimal(schemaMinStemSize))
		}
	}
	x.Err = *m.err
	if x.Err == nil {
		x.Args = d.arguments()
	}
	return x
}

func decodeField(attribute message) field {
	attribute.refuseAbove(attributeIndex, "a field option")
	f := field{path: attribute.text(attributePath), name: attribute.text(attributeName)}
	index := attribute.child(attributeIndex)
	index.refuseAbove(typeText, "a field type")
	switch {
	case index.has(typeVector):
		f.words = decodeVector(index.child(typeVector))
	case index.has(typeNumeric):
		index.child(typeNumeric).refuseAbove(0, "a NUMERIC option")
		f.words = []string{"NUMERIC"}
	case index.has(typeTag):
		tag := index.child(typeTag)
		tag.refuseAbove(tagCaseSensitive, "a TAG option")
		f.words = flagged([]string{"TAG", "SEPARATOR", tag.text(tagSeparator)}, "CASESENSITIVE", tag.flag(tagCaseSensitive))
	case index.has(typeText):
		f.words = decodeText(index.child(typeText))
	default:
		index.fail(errFormat)
	}
	return f
}

func decodeText(text message) []string {
	text.refuseAbove(textWeight, "a TEXT option")
	words := flagged([]string{"TEXT"}, "WITHSUFFIXTRIE", text.flag(textSuffixTrie))
	words = flagged(words, "NOSTEM", text.flag(textNoStem))
	if text.has(textWeight) {
		words = append(words, "WEIGHT", strconv.FormatFloat(math.Float64frombits(text.number(textWeight)), 'g', -1, 64))
	}
	return words
}

func decodeVector(vector message) []string {
	vector.refuseAbove(vectorFlat, "a VECTOR option")
	attributes := []string{
		"TYPE", vector.choice(vectorType, "vector type", "", "FLOAT32"), "DIM", vector.decimal(vectorDim),
		"DISTANCE_METRIC", vector.choice(vectorMetric, "distance metric", "", "L2", "IP", "COSINE"),
	}
	algorithm := "FLAT"
	switch {
	case vector.has(vectorHNSW):
		algorithm = "HNSW"
		hnsw := vector.child(vectorHNSW)
		hnsw.refuseAbove(hnswEFRuntime, "an HNSW option")
		attributes = append(attributes, "M", hnsw.decimal(hnswM),
			"EF_CONSTRUCTION", hnsw.decimal(hnswEFConstruction), "EF_RUNTIME", hnsw.decimal(hnswEFRuntime))
	case vector.has(vectorFlat):
		vector.child(vectorFlat).refuseAbove(flatBlockSize, "a FLAT option")
	default:
		vector.fail(errFormat)
	}
	return append([]string{"VECTOR"}, counted(algorithm, attributes)...)
}
