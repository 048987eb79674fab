//go:build integration && !race

package mixed

func init() {
	const (
		path  = "('$' | '.' | '$.b' | '$..a' | '$.*' | '.a')"
		value = `('true' | '{"a":"x","b":{"a":2}}' | '"text"' | 'null' | count)` // the grammar reserves brackets
	)
	kinds = append(kinds, "json")
	families = append(families, family{weight: 20, kind: "json", templates: []string{
		"JSON.SET key '$' " + value, "JSON.SET key " + path + " " + value + " [NX | XX]", "JSON.MERGE key " + path + " " + value,
		"JSON.MSET key " + path + " " + value + " twin '$' " + value, "JSON.GET key [" + path + "]", "JSON.MGET key twin " + path,
		"JSON.DEL key " + path, "JSON.FORGET key " + path, "JSON.CLEAR key " + path, "JSON.TOGGLE key " + path,
		"JSON.TYPE key " + path, "JSON.RESP key " + path, "JSON.DEBUG MEMORY key " + path, "JSON.DEBUG HELP",
		"JSON.NUMINCRBY key " + path + " count", "JSON.NUMMULTBY key " + path + " count", "JSON.NUMPOWBY key " + path + " count",
		"JSON.STRAPPEND key " + path + " " + value, "JSON.STRLEN key " + path, "JSON.OBJKEYS key " + path, "JSON.OBJLEN key " + path,
		"JSON.ARRAPPEND key " + path + " " + value, "JSON.ARRINSERT key " + path + " 0 " + value, "JSON.ARRINDEX key " + path + " " + value,
		"JSON.ARRLEN key " + path, "JSON.ARRPOP key " + path, "JSON.ARRTRIM key " + path + " 0 count",
	}})
}
