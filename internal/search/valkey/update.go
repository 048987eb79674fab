package valkey

import (
	"strconv"
	"strings"

	"clusternode/slots"
)

// The field numbers of the messages GlobalMetadataEntry and Any.
const (
	entryContent = 4
	anyValue     = 2
)

// DecodeUpdate reads the first two arguments of FT.INTERNAL_UPDATE. The command creates or replaces an index, unless
// drops is true.
func DecodeUpdate(id, entry string) (x Index, drops bool) {
	var err error
	m := parse([]byte(entry), &err)
	drops = err == nil && !m.has(entryContent)
	if !drops {
		x = decodeSchema(m.child(entryContent).child(anyValue))
	}
	if x.Name == "" {
		x.DB, x.Name = splitID(id)
	}
	return x, drops
}

// splitID reads "{database}name", or a name alone for database 0.
func splitID(id string) (db int, name string) {
	rest, tagged := strings.CutPrefix(id, "{")
	digits, name, closed := strings.Cut(rest, "}")
	n, err := strconv.ParseUint(digits, 10, 32)
	if !tagged || !closed || err != nil || n >= slots.FirstTenantDB {
		return 0, id
	}
	return int(n), name
}
