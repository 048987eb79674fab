package stream

import "clusternode/internal/command/core"

func init() { core.Document("stream", streamDocs) }

// streamDocs documents Specs.
var streamDocs = map[string]core.DocEntry{
	"xack":                  {Since: "5.0.0", Complexity: "O(1) for each ID", Summary: "Acknowledges pending entries of a consumer group.", Args: "key:key0 group id..."},
	"xackdel":               {Since: "8.2.0", Complexity: "O(log(N)) for each ID, N the entries", Summary: "Acknowledges pending entries of a consumer group and deletes them.", Args: "key:key0 group [condition(KEEPREF|DELREF|ACKED)] IDS=ids{numids:int id...}"},
	"xadd":                  {Since: "5.0.0", Complexity: "O(1), with trimming O(N), N the entries trimmed", Summary: "Appends an entry to a stream, creating it if needed.", History: []string{"6.2.0 NOMKSTREAM, MINID, LIMIT", "7.0.0 IDs of the form ms-*", "8.2.0 KEEPREF, DELREF, ACKED"}, Args: "key:key0 [NOMKSTREAM@6.2.0] [condition(KEEPREF|DELREF|ACKED)] [idmp@8.6.0(IDMPAUTO=pid|IDMP=idmp{pid iid})] [trim{strategy(MAXLEN|MINID@6.2.0) [operator(equals=equal:token|~=approximately:token)] threshold [LIMIT=count:int@6.2.0]}] id-selector(*=auto-id:token|id) data{field value}..."},
	"xautoclaim":            {Since: "6.2.0", Complexity: "O(1) if COUNT is small", Summary: "Scans for idle pending entries and transfers them to a consumer.", History: []string{"7.0.0 replies the deleted entries that it has found"}, Args: "key:key0 group consumer min-idle-time start [COUNT=count:int] [JUSTID]"},
	"xcfgset":               {Since: "8.6.0", Summary: "Sets the limits of a stream's idempotency records.", Args: "key:key0 [IDMP-DURATION=idmp-duration:int] [IDMP-MAXSIZE=idmp-maxsize:int]"},
	"xclaim":                {Since: "5.0.0", Complexity: "O(log(N)), N the pending entries of the group", Summary: "Transfers pending entries to a consumer.", Args: "key:key0 group consumer min-idle-time id... [IDLE=ms:int] [TIME=unix-time-milliseconds:time] [RETRYCOUNT=count:int] [FORCE] [JUSTID] [LASTID=lastid]"},
	"xdel":                  {Since: "5.0.0", Complexity: "O(log(N)) for each ID, N the entries", Summary: "Deletes entries of a stream.", Args: "key:key0 id..."},
	"xdelex":                {Since: "8.2.0", Complexity: "O(log(N)) for each ID, N the entries", Summary: "Deletes entries of a stream, with a policy for consumer groups.", Args: "key:key0 [condition(KEEPREF|DELREF|ACKED)] IDS=ids{numids:int id...}"},
	"xgroup":                {Since: "5.0.0", Complexity: "Depends on subcommand.", Summary: "Manages consumer groups."},
	"xgroup|create":         {Since: "5.0.0", Summary: "Creates a consumer group for a stream.", History: []string{"7.0.0 ENTRIESREAD"}, Args: "key:key0 group id-selector(id|$=new-id:token) [MKSTREAM] [ENTRIESREAD=entriesread<entries-read>:int]"},
	"xgroup|createconsumer": {Since: "6.2.0", Summary: "Adds a consumer to a group.", Args: "key:key0 group consumer"},
	"xgroup|delconsumer":    {Since: "5.0.0", Summary: "Deletes a consumer of a group.", Args: "key:key0 group consumer"},
	"xgroup|destroy":        {Since: "5.0.0", Complexity: "O(N), N the pending entries of the group", Summary: "Deletes a consumer group.", Args: "key:key0 group"},
	"xgroup|help":           {Since: "5.0.0", Summary: "The subcommands of XGROUP."},
	"xgroup|setid":          {Since: "5.0.0", Summary: "Sets the last delivered ID of a group.", History: []string{"7.0.0 ENTRIESREAD"}, Args: "key:key0 group id-selector(id|$=new-id:token) [ENTRIESREAD=entriesread<entries-read>:int]"},
	"xidmprecord":           {Since: "8.6.2", Summary: "Adds an idempotency record, for replication.", Args: "key:key0 pid iid stream-id"},
	"xinfo":                 {Since: "5.0.0", Complexity: "Depends on subcommand.", Summary: "Inspects streams, consumer groups and consumers."},
	"xinfo|consumers":       {Since: "5.0.0", Summary: "The consumers of a group.", History: []string{"7.2.0 inactive"}, Args: "key:key0 group"},
	"xinfo|groups":          {Since: "5.0.0", Summary: "The consumer groups of a stream.", History: []string{"7.0.0 entries-read and lag"}, Args: "key:key0"},
	"xinfo|help":            {Since: "5.0.0", Summary: "The subcommands of XINFO."},
	"xinfo|stream":          {Since: "5.0.0", Summary: "The metadata of a stream.", History: []string{"6.0.0 FULL", "7.0.0 max-deleted-entry-id, entries-added, recorded-first-entry-id, entries-read and lag", "7.2.0 active-time; seen-time changed its meaning", "8.6.0 the idempotency fields", "8.8.0 nacked-count"}, Args: "key:key0 [full-block{FULL [COUNT=count:int]}]"},
	"xlen":                  {Since: "5.0.0", Summary: "The number of entries of a stream.", Args: "key:key0"},
	"xnack":                 {Since: "8.8.0", Complexity: "O(log(N)) for each ID, N the pending entries of the group", Summary: "Releases pending entries for immediate redelivery.", Args: "key:key0 group mode(SILENT|FAIL|FATAL) IDS=ids{numids:int id...} [RETRYCOUNT=count:int] [FORCE]"},
	"xpending":              {Since: "5.0.0", Complexity: "O(N), N the entries returned or scanned; the summary O(N), N the consumers", Summary: "The entries delivered to a consumer group but not yet acknowledged.", History: []string{"6.2.0 IDLE, exclusive ranges"}, Args: "key:key0 group [filters{[IDLE=min-idle-time:int@6.2.0] start end count:int [consumer]}]"},
	"xrange":                {Since: "5.0.0", Complexity: "O(N), N the entries returned", Summary: "The entries of a range of IDs.", History: []string{"6.2.0 exclusive ranges"}, Args: "key:key0 start end [COUNT=count:int]"},
	"xread":                 {Since: "5.0.0", Complexity: "O(N), N the entries returned", Summary: "Reads the entries after given IDs from streams, optionally blocking.", Args: "[COUNT=count:int] [BLOCK=milliseconds:int] STREAMS=streams{key:key0... id...}"},
	"xreadgroup":            {Since: "5.0.0", Complexity: "O(N), N the entries returned", Summary: "Reads new or pending stream entries as a consumer in a group, optionally blocking.", Args: "GROUP=group-block{group consumer} [COUNT=count:int] [BLOCK=milliseconds:int] [CLAIM=min-idle-time:int] [NOACK] STREAMS=streams{key:key0... id...}"},
	"xrevrange":             {Since: "5.0.0", Complexity: "O(N), N the entries returned", Summary: "The entries of a range of IDs, last first.", History: []string{"6.2.0 exclusive ranges"}, Args: "key:key0 end start [COUNT=count:int]"},
	"xsetid":                {Since: "5.0.0", Summary: "Sets the last ID of a stream, for replication.", History: []string{"7.0.0 ENTRIESADDED, MAXDELETEDID"}, Args: "key:key0 last-id [ENTRIESADDED=entries-added:int@7.0.0] [MAXDELETEDID=max-deleted-id@7.0.0]"},
	"xtrim":                 {Since: "5.0.0", Complexity: "O(N), N the entries trimmed", Summary: "Deletes the oldest entries of a stream.", History: []string{"6.2.0 MINID, LIMIT", "8.2.0 KEEPREF, DELREF, ACKED"}, Args: "key:key0 trim{strategy(MAXLEN|MINID@6.2.0) [operator(equals=equal:token|~=approximately:token)] threshold [LIMIT=count:int@6.2.0] [condition(KEEPREF|DELREF|ACKED)]}"},
}
