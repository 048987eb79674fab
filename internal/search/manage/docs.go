package manage

import "clusternode/internal/command/core"

const (
	fieldArgs = "field{identifier [AS=attribute] type(TEXT|TAG|NUMERIC|GEO|GEOSHAPE=geoshape{[system(FLAT|SPHERICAL)]}|VECTOR=vector{algorithm(FLAT|HNSW) count:int attribute{name value}...}) " +
		"[WEIGHT=weight:dbl] [NOSTEM] [PHONETIC=matcher] [SEPARATOR=separator] [CASESENSITIVE] [WITHSUFFIXTRIE] [INDEXEMPTY] [INDEXMISSING] [SORTABLE] [UNF] [NOINDEX]}..."
	createArgs = "index [ON=type(HASH|JSON)] [PREFIX=prefixes{count:int prefix...}] [FILTER=filter] [LANGUAGE=language] [LANGUAGE_FIELD=language-field] " +
		"[SCORE=score:dbl] [SCORE_FIELD=score-field] [PAYLOAD_FIELD=payload-field] [MAXTEXTFIELDS] [NOOFFSETS] [NOHL] [NOFIELDS] [NOFREQS] " +
		"[STOPWORDS=stopwords{count:int [word...]}] SCHEMA " + fieldArgs
	alterArgs = "index SCHEMA ADD " + fieldArgs

	queryArgs  = "[LIMIT=limit{offset:int count:int}] [TIMEOUT=timeout:int] [PARAMS=params{count:int param{name value}...}]"
	searchArgs = "index query [NOCONTENT] [VERBATIM] [NOSTOPWORDS] [WITHSCORES] [WITHPAYLOADS] [WITHSORTKEYS] [FILTER=filter{field min:dbl max:dbl}...+] " +
		"[GEOFILTER=geofilter{field longitude:dbl latitude:dbl radius:dbl unit}...+] [INKEYS=inkeys{count:int name...}] [INFIELDS=infields{count:int field...}] " +
		"[RETURN=return{count:int field{identifier [AS=name]}...}] " +
		"[SUMMARIZE=summarize{[FIELDS=fields{count:int field...}] [FRAGS=fragments:int] [LEN=length:int] [SEPARATOR=separator]}] " +
		"[HIGHLIGHT=highlight{[FIELDS=fields{count:int field...}] [TAGS=tags{open close}]}] [SLOP=slop:int] [INORDER] [LANGUAGE=language] [SCORER=scorer] " +
		"[SORTBY=sortby{field [order(ASC|DESC)]}] " + queryArgs + " [DIALECT=dialect:int]"
	pipelineArgs = "[LOAD=load{count [field...]}] [GROUPBY=groupby{count:int [property...] [REDUCE=reduce{function count:int [argument...] [AS=name]}...+]}...+] " +
		"[SORTBY=sortby{count:int by{property [order(ASC|DESC)]}... [MAX=max:int]}] [APPLY=apply{expression AS=name}...+] [FILTER=filter...+] " + queryArgs
	aggregateArgs = "index query [VERBATIM] [ADDSCORES] [WITHSORTKEYS] [SCORER=scorer] " + pipelineArgs +
		" [WITHCURSOR=cursor{[COUNT=count:int] [MAXIDLE=idle:int]}] [DIALECT=dialect:int]"
	hybridArgs = "index SEARCH=search{query [SCORER=scorer] [YIELD_SCORE_AS=name]} " +
		"VSIM=vsim{field vector [method{kind(KNN|RANGE) count:int argument...}] [FILTER=filter] [YIELD_SCORE_AS=name]} " +
		"[COMBINE=combine{method(RRF|LINEAR) count:int [argument...]}] " + pipelineArgs
	spellArgs = "index query [DISTANCE=distance:int] [TERMS=terms{use(INCLUDE|EXCLUDE) dictionary...}...+] [FULLSCOREINFO] " +
		"[TIMEOUT=timeout:int] [PARAMS=params{count:int param{name value}...}] [DIALECT=dialect:int]"

	byDefinitions = "O(N), N the indexes, aliases and synonyms"
	byKeys        = "O(N) in the background, N the keys of the database"
	byDeleted     = "O(N), N the deleted documents"
	byMatches     = "O(N), N the matching documents"
	bySubcommand  = "depends on the subcommand"
	byWords       = "O(N), N the words of the dictionary"
)

// docs gives the versions of the search module.
var docs = map[string]core.Doc{
	"ft.create":      {Since: "1.0.0", Complexity: byKeys, Summary: "Creates an index of hashes or JSON documents.", Args: createArgs},
	"ft.alter":       {Since: "1.0.0", Complexity: byKeys, Summary: "Adds fields to an index.", Args: alterArgs},
	"ft.dropindex":   {Since: "2.0.0", Complexity: byDeleted, Summary: "Removes an index, and with DD its documents.", Args: "index [DD]"},
	"ft.drop":        {Since: "1.0.0", Complexity: byDeleted, Summary: "Removes an index, and without KEEPDOCS its documents.", Args: "index [KEEPDOCS]"},
	"ft.aliasadd":    {Since: "1.0.0", Complexity: byDefinitions, Summary: "Gives an index another name.", Args: "alias index"},
	"ft.aliasupdate": {Since: "1.0.0", Complexity: byDefinitions, Summary: "Creates an alias, or moves it to another index.", Args: "alias index"},
	"ft.aliasdel":    {Since: "1.0.0", Complexity: byDefinitions, Summary: "Removes an alias.", Args: "alias"},
	"ft.aliaslist":   {Since: "8.10.0", Complexity: byDefinitions, Summary: "Lists the aliases of an index.", Args: "index"},
	"ft.synupdate":   {Since: "1.2.0", Complexity: byDefinitions, Summary: "Adds terms to a synonym group.", Args: "index group [SKIPINITIALSCAN] term..."},
	"ft.syndump":     {Since: "1.2.0", Complexity: byDefinitions, Summary: "Lists the synonyms of an index, with their groups.", Args: "index"},
	"ft.info":        {Since: "1.0.0", Summary: "Returns the definition and the statistics of an index.", Args: "index"},
	"ft._list":       {Since: "2.0.0", Complexity: byDefinitions, Summary: "Lists the indexes of the database."},
	"ft._dump":       {Since: "8.4.0", Complexity: byDefinitions, Summary: "Returns the serialized definitions of all databases, for the tools of clusternode."},
	"ft.config":      {Since: "1.0.0", Complexity: bySubcommand, Summary: "The search directives under their earlier names."},
	"ft.config|get":  {Since: "1.0.0", Summary: "Returns the search options that match a pattern.", Args: "option"},
	"ft.config|set":  {Since: "1.0.0", Summary: "Changes a search option of this node.", Args: "option value"},
	"ft.config|help": {Since: "1.0.0", Summary: "Describes the subcommands, or the options that match a pattern.", Args: "[option]"},

	"ft._createifnx":   {Since: "2.0.0", Complexity: byKeys, Summary: "FT.CREATE, unless the index exists.", Args: createArgs},
	"ft._alterifnx":    {Since: "2.0.0", Complexity: byKeys, Summary: "FT.ALTER, unless the fields exist.", Args: alterArgs},
	"ft._aliasaddifnx": {Since: "2.0.0", Complexity: byDefinitions, Summary: "FT.ALIASADD, unless the alias exists.", Args: "alias index"},
	"ft._aliasdelifx":  {Since: "2.0.0", Complexity: byDefinitions, Summary: "FT.ALIASDEL, if the alias exists.", Args: "alias"},
	"ft._dropindexifx": {Since: "2.0.0", Complexity: byDeleted, Summary: "FT.DROPINDEX, if the index exists.", Args: "index [DD]"},
	"ft._dropifx":      {Since: "2.0.0", Complexity: byDeleted, Summary: "FT.DROP, if the index exists.", Args: "index [KEEPDOCS]"},

	"ft.internal_update": {Since: "8.4.0", Complexity: byKeys, Summary: "Creates or drops an index. Only a Valkey primary may send it.", Args: "id entry header"},

	"ft.spellcheck": {Since: "1.4.0", Complexity: "O(N), N the similar words and the words of the dictionaries", Summary: "Suggests corrections for the terms of a query.", Args: spellArgs},
	"ft.dictadd":    {Since: "1.4.0", Complexity: byWords, Summary: "Adds words to a dictionary for spell checking.", Args: "dictionary term..."},
	"ft.dictdel":    {Since: "1.4.0", Complexity: byWords, Summary: "Deletes words from a dictionary.", Args: "dictionary term..."},
	"ft.dictdump":   {Since: "1.4.0", Complexity: byWords, Summary: "Lists the words of a dictionary.", Args: "dictionary"},

	"ft.search":      {Since: "1.0.0", Complexity: byMatches, Summary: "Returns the documents that match a query.", Args: searchArgs},
	"ft.aggregate":   {Since: "1.1.0", Complexity: byMatches, Summary: "Groups, sorts and transforms the documents that match a query.", Args: aggregateArgs},
	"ft.hybrid":      {Since: "8.4.0", Complexity: byMatches, Summary: "Combines the rankings of a text query and a vector query.", Args: hybridArgs},
	"ft.profile":     {Since: "2.2.0", Complexity: byMatches, Summary: "Runs a query, and reports its timing.", Args: "index kind(SEARCH|AGGREGATE|HYBRID) [LIMITED] QUERY=query [option...]"},
	"ft.explain":     {Since: "1.0.0", Summary: "Shows how a query is parsed.", Args: "index query [DIALECT=dialect:int]"},
	"ft.explaincli":  {Since: "1.0.0", Summary: "Shows how a query is parsed, as an array of lines.", Args: "index query [DIALECT=dialect:int]"},
	"ft.tagvals":     {Since: "1.0.0", Complexity: "O(N), N the tags", Summary: "Lists the distinct values of a TAG field.", Args: "index field"},
	"ft.cursor":      {Since: "1.1.0", Complexity: bySubcommand, Summary: "Commands for the cursors of FT.AGGREGATE."},
	"ft.cursor|read": {Since: "1.1.0", Complexity: "O(N), N the returned rows", Summary: "Returns the next rows of a cursor.", Args: "index cursor:int [COUNT=count:int]"},
	"ft.cursor|gc":   {Since: "1.1.0", Complexity: "O(N), N the cursors", Summary: "Removes the expired cursors of an index on this node.", Args: "index cursor:int"},
	"ft.cursor|del":  {Since: "1.1.0", Summary: "Closes a cursor.", Args: "index cursor:int"},
}
