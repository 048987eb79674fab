package server

import "clusternode/internal/command/core"

func init() { core.Document("server", saveDocs) }

// saveDocs documents SaveSpecs.
var saveDocs = map[string]core.DocEntry{
	"save":         {Since: "1.0.0", Complexity: "O(N), N the keys of all databases", Summary: "Saves a snapshot to the RDB file and replies when it is complete."},
	"bgsave":       {Since: "1.0.0", Summary: "Saves a point-in-time snapshot to the RDB file in the background.", History: []string{"3.2.2 SCHEDULE", "8.1.0 CANCEL"}, Args: "[operation(SCHEDULE@3.2.2|CANCEL@8.1.0)]"},
	"lastsave":     {Since: "1.0.0", Summary: "The time of the last successful RDB save, as a Unix timestamp."},
	"bgrewriteaof": {Since: "1.0.0", Summary: "Rewrites the AOF in the background."},
}
