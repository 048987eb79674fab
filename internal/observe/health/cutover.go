package health

import "strconv"

// After a cutover, cluster sync adds RefusalBase to the source's RefusalSetting, so that the source refuses writes.
const (
	RefusalSetting = "min-replicas-to-write"
	RefusalBase    = 1_000_000
)

// WithoutRefusal returns the value that RefusalSetting had before a cutover, and whether there has been one.
func WithoutRefusal(value string) (original string, cutOver bool) {
	if n, err := strconv.Atoi(value); err == nil && n >= RefusalBase {
		return strconv.Itoa(n - RefusalBase), true
	}
	return value, false
}

// CutOver is the finding of a primary that refuses writes since a cutover. It has no Command, because a CONFIG SET
// would lift the refusal on only one node.
var CutOver = Finding{Kind: TooFewReplicas, Text: "refuses writes with NOREPLICAS, because sync has cut it over. " +
	"Switch its clients to the target. To abandon the move instead, use clusternode cluster allow-writes."}
