package manage

import (
	"cmp"
	"slices"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/schema"
	"clusternode/resp"
)

// Clients read the nested lists of FT.INFO by position, so optional properties follow the others.

// property has a string, an int, an int64, a float64, a []string, an object or a []object as its value.
type property struct {
	name  string
	value any
}

// object is a map in RESP3. In RESP2 it is an array, which has the flags as bare words.
type object struct {
	properties []property
	flags      []string // nil if this kind of object has none
}

func objectOf(properties []property) object { return object{properties: properties} }

func (o *object) add(name string, value any) {
	o.properties = append(o.properties, property{name, value})
}

func (o object) write(w *resp.Writer) {
	if w.Proto == 3 && o.flags != nil {
		o = objectOf(append(o.properties, property{"flags", o.flags}))
	}
	if w.Proto == 3 {
		w.Map(len(o.properties))
	} else {
		w.Array(2*len(o.properties) + len(o.flags))
	}
	for _, p := range o.properties {
		w.SimpleString(p.name)
		writeValue(w, p.value)
	}
	for _, flag := range o.flags {
		w.SimpleString(flag)
	}
}

func writeValue(w *resp.Writer, value any) {
	switch v := value.(type) {
	case string:
		w.BulkString(v)
	case int:
		w.Int(int64(v))
	case int64:
		w.Int(v)
	case float64:
		w.Double(v)
	case []string:
		w.Strings(v)
	case object:
		v.write(w)
	case []object:
		w.Array(len(v))
		for _, o := range v {
			o.write(w)
		}
	}
}

func (m *Manager) handleInfo(x *core.Ctx) {
	index, s, err := m.collect(x, string(x.Args[1]))
	if err != nil {
		reply(x, err)
		return
	}
	var attributes, fieldStatistics []object
	for i, f := range index.Fields {
		attributes = append(attributes, describeField(f))
		fieldStatistics = append(fieldStatistics, objectOf([]property{{"identifier", f.Path}, {"attribute", f.Name}, {"Index Errors", s.ByField[i].describe()}}))
	}
	info := objectOf(slices.Concat([]property{
		{"index_name", index.Name},
		{"index_options", describeOptions(index.Definition)},
		{"index_definition", describeKeys(index.Definition)},
		{"attributes", attributes},
	}, s.describe()))
	info.add("cursor_stats", m.describeCursors(index))
	if index.OwnStopWords {
		info.add("stopwords_list", index.StopWords)
	}
	info.add("Index Errors", s.describeErrors())
	info.add("field statistics", fieldStatistics)
	info.write(x.W)
}

// narrowTextFields is the most TEXT fields that an index of Redis has without the option MAXTEXTFIELDS.
const narrowTextFields = 32

// describeOptions adds MAXTEXTFIELDS to the options of an index whose schema needs it in Redis.
func describeOptions(d *schema.Definition) []string {
	if d.TextFields() > narrowTextFields {
		return append(d.Flags(), "MAXTEXTFIELDS")
	}
	return d.Flags()
}

func describeKeys(d *schema.Definition) object {
	o := objectOf([]property{{"key_type", d.On.String()}, {"prefixes", d.Prefixes}, {"default_score", d.Score}})
	if d.Language != schema.DefaultLanguage {
		o.add("default_language", d.Language)
	}
	for _, p := range []property{{"filter", d.Filter}, {"language_field", d.LanguageField}, {"score_field", d.ScoreField}, {"payload_field", d.PayloadField}} {
		if p.value != "" {
			o.add(p.name, p.value)
		}
	}
	return o
}

func describeField(f schema.Field) object {
	o := objectOf([]property{{"identifier", f.Path}, {"attribute", f.Name}, {"type", f.Type.String()}})
	switch {
	case f.Type == schema.Text:
		o.add("WEIGHT", f.Weight)
	case f.Type == schema.Tag && f.Separator == 0:
		o.add("SEPARATOR", "")
	case f.Type == schema.Tag:
		o.add("SEPARATOR", string([]byte{f.Separator}))
	case f.Type == schema.GeoShape:
		o.add("coord_system", f.System.String())
	case f.Type == schema.Vector:
		describeVector(&o, f.Vector)
	}
	o.flags = append([]string{}, f.Flags()...)
	return o
}

func describeVector(o *object, v schema.VectorOptions) {
	o.add("algorithm", v.Algorithm.String())
	o.add("data_type", v.Type.String())
	o.add("dim", v.Dim)
	o.add("distance_metric", v.Metric.String())
	if v.Algorithm != schema.HNSW {
		return
	}
	o.add("M", v.M)
	o.add("ef_construction", v.EFConstruction)
	if v.EFRuntime != schema.DefaultEFRuntime {
		o.add("ef_runtime", v.EFRuntime)
	}
	if v.Epsilon != schema.DefaultEpsilon {
		o.add("epsilon", v.Epsilon)
	}
}

func (s *statistics) describe() []property {
	c := &s.Counts
	megabytes := func(kind int) float64 { return float64(c[kind]) / (1 << 20) }
	average := func(kind, per int) float64 { return float64(c[kind]) / float64(max(c[per], 1)) }
	indexing := 0
	if s.Indexing {
		indexing = 1
	}
	return []property{
		{"num_docs", c[documents]},
		{"max_doc_id", c[documents] + c[deletedDocuments]},
		{"num_terms", c[terms]},
		{"num_records", c[records]},
		{"inverted_sz_mb", megabytes(postingBytes)},
		{"vector_index_sz_mb", megabytes(vectorBytes)},
		{"offset_vectors_sz_mb", 0.0}, // positions are part of the inverted index
		{"doc_table_size_mb", megabytes(documentBytes)},
		{"sortable_values_size_mb", megabytes(valueBytes)},
		{"key_table_size_mb", megabytes(keyTableBytes)},
		{"total_index_memory_sz_mb", megabytes(totalBytes)},
		{"records_per_doc_avg", average(records, documents)},
		{"bytes_per_record_avg", average(postingBytes, records)},
		{"offsets_per_term_avg", average(positions, records)},
		{"offset_bits_per_record_avg", 0.0}, // likewise
		{"hash_indexing_failures", s.Failures.Count},
		{"total_indexing_time", float64(c[indexingMicroseconds]) / 1000},
		{"indexing", indexing},
		{"percent_indexed", s.Progress},
		{"number_of_uses", c[uses]},
		{"gc_stats", objectOf([]property{{"total_cycles", c[merges]}})},
	}
}

func (s *statistics) describeErrors() object {
	o, status := s.Failures.describe(), "OK"
	if s.Paused {
		status = "OOM failure"
	}
	o.add("background indexing status", status)
	return o
}

func (f failures) describe() object {
	return objectOf([]property{
		{"indexing failures", f.Count},
		{"last indexing error", cmp.Or(string(f.LastError), "N/A")},
		{"last indexing error key", cmp.Or(string(f.LastKey), "N/A")},
	})
}

// describeCursors counts those of this node.
func (m *Manager) describeCursors(index *catalog.Index) object {
	var ofIndex, ofDatabase int
	if m.cursors != nil {
		ofIndex, ofDatabase = m.cursors.Cursors(index.DB, index.Name)
	}
	limit, _ := strconv.Atoi(m.o.Env.Config.Get("search-index-cursor-limit")[0].Value) // the directive is an integer
	return objectOf([]property{{"global_idle", ofDatabase}, {"global_total", ofDatabase}, {"index_capacity", limit}, {"index_total", ofIndex}})
}
