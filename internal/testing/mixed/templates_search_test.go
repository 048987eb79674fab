//go:build integration && !race

package mixed

func init() {
	const (
		name   = " ('i' | 'j' | 'alias') "
		fields = " (member (TEXT | TAG | NUMERIC) [SORTABLE])..."
		query  = " ('*' | value | member) "
	)
	families = append(families, family{weight: 6, templates: []string{
		"FT.CREATE" + name + "SCHEMA" + fields, "FT._CREATEIFNX" + name + "ON JSON SCHEMA '$..a' AS 'a' TAG",
		"FT.ALTER" + name + "SCHEMA ADD" + fields, "FT._ALTERIFNX" + name + "SCHEMA ADD" + fields,
		"FT.DROPINDEX 'j' [DD]", "FT._DROPINDEXIFX" + name, "FT.DROP 'j' [KEEPDOCS]", "FT._DROPIFX 'j' KEEPDOCS",
		"FT.ALIASADD 'alias'" + name, "FT._ALIASADDIFNX 'alias'" + name, "FT.ALIASUPDATE 'alias'" + name,
		"FT.ALIASDEL 'alias'", "FT._ALIASDELIFX 'alias'", "FT.ALIASLIST" + name,
		"FT.SYNUPDATE" + name + "member member...", "FT.SYNDUMP" + name, "FT.INFO" + name, "FT._LIST", "FT._DUMP", "FT.INTERNAL_UPDATE" + name + "value value",
		"FT.ADD" + name + "key 1 [REPLACE [PARTIAL]] FIELDS member value", "FT.DEL" + name + "key", "FT.GET" + name + "key", "FT.MGET" + name + "key",
		"FT.CONFIG GET '*'", "FT.CONFIG SET DEFAULT_DIALECT (1 | 2)", "FT.CONFIG HELP",
		"FT.SPELLCHECK" + name + "value", "FT.DICTADD 'd' value", "FT.DICTDEL 'd' value", "FT.DICTDUMP 'd'",
		"FT.SEARCH" + name + query + "[WITHSCORES] [SORTBY member]", "FT.AGGREGATE" + name + query + "LOAD '*' [WITHCURSOR COUNT 1]",
		"FT.CURSOR READ" + name + "count", "FT.CURSOR DEL" + name + "count", "FT.CURSOR GC" + name + "count", "FT.PROFILE" + name + "SEARCH QUERY" + query,
		"FT.EXPLAIN" + name + query, "FT.EXPLAINCLI" + name + query, "FT.TAGVALS" + name + "member",
		"FT.HYBRID" + name + "SEARCH" + query + "VSIM '@v' value",
	}})
}
