package indexes

import (
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// createArguments turns a RESP2 reply of FT.INFO into the arguments of FT.CREATE after the name. It passes
// on the options of fields that it does not know, so that the parser refuses the index instead of changing it.
func createArguments(reply resp.Value) []string {
	info := properties(reply)
	keys := properties(info["index_definition"])
	args := counted("PREFIX", client.ElementTexts(keys["prefixes"]))
	for _, option := range [][2]string{
		{"key_type", "ON"}, {"filter", "FILTER"}, {"default_language", "LANGUAGE"}, {"language_field", "LANGUAGE_FIELD"},
		{"default_score", "SCORE"}, {"score_field", "SCORE_FIELD"}, {"payload_field", "PAYLOAD_FIELD"},
	} {
		if value := keys[option[0]].Str; value != "" {
			args = append(args, option[1], value)
		}
	}
	args = append(args, client.ElementTexts(info["index_options"])...)
	if list, own := info["stopwords_list"]; own {
		args = append(args, counted("STOPWORDS", client.ElementTexts(list))...)
	}
	args = append(args, "SCHEMA")
	for _, attribute := range info["attributes"].Elems {
		args = append(args, fieldArguments(client.ElementTexts(attribute))...)
	}
	return args
}

// fieldArguments takes "identifier", a path, "attribute", a name, "type", a type, and then the options.
func fieldArguments(words []string) []string {
	if len(words) < 6 {
		return words
	}
	field, options := []string{words[1], "AS", words[3], words[5]}, words[6:]
	if words[5] == "GEOSHAPE" && len(options) > 0 && options[0] == "coord_system" {
		options = options[1:]
	}
	if words[5] != "VECTOR" || len(options) < 2 || !strings.EqualFold(options[0], "algorithm") {
		return append(field, options...)
	}
	algorithm, rest := options[1], options[2:]
	attributes, flags := rest[:len(rest)&^1], rest[len(rest)&^1:] // The only flag is INDEXMISSING.
	if i := slices.Index(attributes, "data_type"); i >= 0 {
		attributes[i] = "TYPE"
	}
	return slices.Concat(field, counted(algorithm, attributes), flags)
}

func counted(keyword string, list []string) []string {
	return append([]string{keyword, strconv.Itoa(len(list))}, list...)
}

func properties(v resp.Value) map[string]resp.Value {
	byName := map[string]resp.Value{}
	for i := 1; i < len(v.Elems); i += 2 {
		byName[v.Elems[i-1].Str] = v.Elems[i]
	}
	return byName
}
