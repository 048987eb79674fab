package command

// saveDocs documents SaveSpecs.
var saveDocs = map[string]doc{
	"save":         {since: "1.0.0", complexity: "O(N), N the keys of all databases", summary: "Saves a snapshot to the RDB file and replies when it is complete."},
	"bgsave":       {since: "1.0.0", summary: "Saves a point-in-time snapshot to the RDB file in the background.", history: []string{"3.2.2 SCHEDULE", "8.1.0 CANCEL"}, args: "[operation(SCHEDULE@3.2.2|CANCEL@8.1.0)]"},
	"lastsave":     {since: "1.0.0", summary: "The time of the last successful RDB save, as a Unix timestamp."},
	"bgrewriteaof": {since: "1.0.0", summary: "Rewrites the AOF in the background."},
}
