package valkey

import (
	"slices"
	"strconv"
	"strings"

	"clusternode/resp"
)

// IsInfo reports whether a RESP2 reply of FT.INFO is from valkey-search, whose attributes have statistics.
func IsInfo(reply resp.Value) bool {
	if has(reply, "backfill_in_progress") {
		return true
	}
	return slices.ContainsFunc(get(reply, "attributes").Elems, func(attribute resp.Value) bool {
		n := len(attribute.Elems)
		return has(attribute, "user_indexed_memory") || has(attribute, "index") || n > 6 && attribute.Elems[n-2].Str == "size"
	})
}

// InfoArguments turns such a reply into the arguments of FT.CREATE after the name. It passes on the options that it
// does not know, so that the parser refuses the index instead of changing it.
func InfoArguments(reply resp.Value) []string {
	var d definition
	keys := get(reply, "index_definition").Elems
	for i := 1; i < len(keys); i += 2 {
		switch name, v := keys[i-1].Str, keys[i]; name {
		case "key_type":
			d.add("ON", v.Str)
		case "prefixes":
			d.add(counted("PREFIX", texts(v))...)
		case "default_score":
			d.add("SCORE", shortScore(v.Str))
		default:
			d.addValue(strings.ToUpper(name), v.Str)
		}
	}
	d.add(texts(get(reply, "index_options"))...)
	d.addValue("LANGUAGE", get(reply, "language").Str)
	d.addValue("PUNCTUATION", get(reply, "punctuation").Str)
	d.addValue("MINSTEMSIZE", get(reply, "min_stem_size").Str)
	d.options = flagged(d.options, "NOOFFSETS", get(reply, "with_offsets").Str == "0")
	if has(reply, "stop_words") {
		d.add(counted("STOPWORDS", texts(get(reply, "stop_words")))...)
	}
	for _, attribute := range get(reply, "attributes").Elems {
		d.fields = append(d.fields, infoField(attribute.Elems))
	}
	return d.arguments()
}

func shortScore(text string) string {
	score, err := strconv.ParseFloat(text, 32)
	if err != nil {
		return text
	}
	return formatScore(float32(score))
}

func infoField(rest []resp.Value) (f field) {
	for len(rest) > 0 {
		name := rest[0].Str
		rest = rest[1:]
		hasValue := len(rest) > 0 && (name != "CASESENSITIVE" || rest[0].Str != "size") // a mere flag in release 1.0
		v := resp.Value{Str: "1"}
		if hasValue {
			v = rest[0]
			rest = rest[1:]
		}
		switch name {
		case "identifier":
			f.path = v.Str
		case "attribute":
			f.name = v.Str
		case "user_indexed_memory", "size":
		case "type":
			f.words = slices.Insert(f.words, 0, v.Str)
		case "index":
			f.words = append(f.words, infoVector(v)...)
		case "CASESENSITIVE", "WITH_SUFFIX_TRIE", "NO_STEM":
			f.words = flagged(f.words, strings.ReplaceAll(name, "_", ""), v.Str != "0")
		default:
			f.words = append(f.words, name, v.Str)
		}
	}
	return f
}

func infoVector(index resp.Value) []string {
	algorithm := get(index, "algorithm")
	var attributes []string
	for _, list := range [][]resp.Value{index.Elems, algorithm.Elems} {
		for i := 1; i < len(list); i += 2 {
			switch name, v := list[i-1].Str, list[i].Str; name {
			case "capacity", "size", "algorithm", "name":
			case "dimensions":
				attributes = append(attributes, "DIM", v)
			case "data_type":
				attributes = append(attributes, "TYPE", v)
			default:
				attributes = append(attributes, name, v)
			}
		}
	}
	return counted(get(algorithm, "name").Str, attributes)
}

// find returns the position of a name's value in a list of names and values, or -1.
func find(list resp.Value, name string) int {
	for i := 1; i < len(list.Elems); i += 2 {
		if list.Elems[i-1].Str == name {
			return i
		}
	}
	return -1
}

func has(list resp.Value, name string) bool { return find(list, name) >= 0 }

func get(list resp.Value, name string) resp.Value {
	if i := find(list, name); i >= 0 {
		return list.Elems[i]
	}
	return resp.Value{}
}

func texts(list resp.Value) (words []string) {
	for _, v := range list.Elems {
		words = append(words, v.Str)
	}
	return words
}
