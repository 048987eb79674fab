package replication

import (
	"strings"

	"clusternode/internal/datatype"
	"clusternode/object"
)

// capaType precedes the name of a registered data type that the replica can apply. Other servers ignore it.
const capaType = "type="

// typeCapabilities are the REPLCONF arguments that announce all registered types.
func typeCapabilities() (args []string) {
	for _, name := range datatype.Names()[object.TypeRegistered:] {
		args = append(args, "capa", capaType+name)
	}
	return args
}

// noteType records a capability if it names a type that this node has too.
func (r *Replconf) noteType(capa string) {
	name, ok := strings.CutPrefix(capa, capaType)
	if t := datatype.ByName(name); ok && t != nil {
		r.types[t.Number()] = true
	}
}

// typeSet is indexed by the number of a type.
type typeSet [256]bool

// HasType reports whether the replica can apply values of a type. Redis and Valkey do not announce their types.
// foreign is the directive repl-foreign-types, which says what they have.
func (r *Replconf) HasType(t *datatype.Type, foreign string) bool {
	switch {
	case r.RDBOnly: // it only stores the snapshot
		return true
	case r.redisRDB:
		return r.types[t.Number()]
	case t.OwnFormat:
		return false
	}
	for name := range strings.FieldsSeq(foreign) {
		if name == t.Name || name == "auto" && r.rdbChannel { // only Redis 8 has that capability
			return true
		}
	}
	return false
}
