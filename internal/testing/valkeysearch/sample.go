package valkeysearch

import (
	"math"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
)

const punctuation = `,.<>{}[]"':;!@#$%^&*()-+=~/\|?`

const vectors = "$.f AS f VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC IP " +
	"$.h AS h VECTOR HNSW 12 TYPE FLOAT32 DIM 4 DISTANCE_METRIC COSINE M 8 EF_CONSTRUCTION 50 EF_RUNTIME 30"

// The arguments of FT.CREATE after the name.
const (
	Create = "ON JSON PREFIX 1 d: SCORE 0.3 NOSTOPWORDS STOPWORDS 1 und WITHOFFSETS NOSTEM MINSTEMSIZE 4 SKIPINITIALSCAN PUNCTUATION " +
		punctuation + " SCHEMA " + vectors + " SORTABLE $.n AS n NUMERIC $.s AS s TAG CASESENSITIVE $.t AS t TEXT NOSUFFIXTRIE WITHSUFFIXTRIE"
	Equivalent = "ON JSON PREFIX 1 d: SCORE 0.3 STOPWORDS 1 und SCHEMA " + vectors +
		" $.n AS n NUMERIC $.s AS s TAG SEPARATOR , CASESENSITIVE $.t AS t TEXT NOSTEM WITHSUFFIXTRIE"
)

// Info is the input of Reply for FT.INFO.
const Info = `[ index_name i index_definition [ key_type JSON prefixes [ d: ] default_score 0.30000001192092896 score_field '' ] attributes [
	[ identifier $.t attribute t user_indexed_memory 0 type TEXT WITH_SUFFIX_TRIE 1 NO_STEM 1 WEIGHT 1 ]
	[ identifier $.s attribute s user_indexed_memory 0 type TAG SEPARATOR , CASESENSITIVE 1 size 0 ]
	[ identifier $.n attribute n user_indexed_memory 0 type NUMERIC size 0 ]
	[ identifier $.h attribute h user_indexed_memory 0 type VECTOR index [ capacity 10240 dimensions 4 distance_metric COSINE size 0
		data_type FLOAT32 algorithm [ name HNSW m 8 ef_construction 50 ef_runtime 30 ] ] ]
	[ identifier $.f attribute f user_indexed_memory 0 type VECTOR index [ capacity 10240 dimensions 2 distance_metric IP size 0
		data_type FLOAT32 algorithm [ name FLAT block_size 1024 ] ] ] ]
	num_docs 0 backfill_in_progress 0 state ready punctuation ` + punctuation + ` stop_words [ und ] with_offsets 1 min_stem_size 4 language english ]`

// Number encodes a varint field of a protocol buffer.
func Number(id protowire.Number, n uint64) string {
	return string(protowire.AppendVarint(protowire.AppendTag(nil, id, protowire.VarintType), n))
}

func text(id protowire.Number, content string) string {
	return string(protowire.AppendString(protowire.AppendTag(nil, id, protowire.BytesType), content))
}

// Schema returns the message IndexSchema. Fields that are appended to it override its own.
func Schema(name string, db uint64) string {
	attribute := func(name string, kind protowire.Number, options string) string {
		return text(6, text(1, name)+text(2, "$."+name)+text(3, text(kind, options)))
	}
	score := protowire.AppendFixed32(protowire.AppendTag(nil, 5, protowire.Fixed32Type), math.Float32bits(0.3))
	weight := protowire.AppendFixed64(protowire.AppendTag(nil, 3, protowire.Fixed64Type), math.Float64bits(1))
	return text(1, name) + text(2, "d:") + Number(3, 2) + Number(4, 1) + string(score) +
		attribute("t", 4, Number(1, 1)+Number(2, 1)+string(weight)) +
		attribute("s", 3, text(1, ",")+Number(2, 1)) +
		attribute("n", 2, "") +
		attribute("h", 1, Number(1, 4)+Number(2, 1)+Number(3, 3)+Number(4, 1)+Number(5, 10240)+text(6, Number(1, 8)+Number(2, 50)+Number(3, 30))) +
		attribute("f", 1, Number(1, 2)+Number(3, 2)+Number(4, 1)+text(7, Number(1, 1024))) +
		text(7, Number(1, 1)) + Number(8, db) + text(9, punctuation) + Number(10, 1) + text(11, "und") + Number(12, 4)
}

// Section returns the message RDBSection for a schema.
func Section(schema string, supplements uint64) string {
	return Number(1, 1) + Number(2, supplements) + text(3, schema)
}

// Update returns the arguments of FT.INTERNAL_UPDATE. An empty schema drops the index.
func Update(id, schema string) []string {
	entry := Number(1, 1) + Number(2, math.MaxUint64)
	if schema != "" {
		entry += text(4, text(1, "type.googleapis.com/valkey_search.data_model.IndexSchema")+text(2, schema))
	}
	return []string{id, entry, Number(1, 1)}
}

// File returns an RDB file with the key k, and a record with up to 63 schemas of less than 16 KiB.
func File(schemas ...string) []byte {
	const moduleID = "\x81\x56\x4f\x92\x79\xaa\xdc\x84\x01"
	file := []byte("REDIS0011\xfe\x00\x00\x01k\x01v\xf7" + moduleID + "\x02\x02\x02\x80\x00\x01\x02\x00\x02")
	file = append(file, byte(len(schemas)))
	for _, schema := range schemas {
		for _, field := range []string{Section(schema, 1), Number(1, 1), text(1, "contents"), ""} {
			file = append(file, 5)
			if len(field) >= 64 {
				file = append(file, 0x40|byte(len(field)>>8))
			}
			file = append(file, byte(len(field)))
			file = append(file, field...)
		}
	}
	return append(file, 0, 0xff, 0, 0, 0, 0, 0, 0, 0, 0)
}

// Reply encodes words in RESP2. Brackets enclose an array, and two single quotes are an empty string.
func Reply(text string) string {
	type array struct {
		length int
		body   string
	}
	open := []array{{}}
	for word := range strings.FieldsSeq(text) {
		if word == "[" {
			open = append(open, array{})
			continue
		}
		element := "+" + strings.Trim(word, "'") + "\r\n"
		if last := open[len(open)-1]; word == "]" {
			element = "*" + strconv.Itoa(last.length) + "\r\n" + last.body
			open = open[:len(open)-1]
		}
		open[len(open)-1].length++
		open[len(open)-1].body += element
	}
	return open[0].body
}
