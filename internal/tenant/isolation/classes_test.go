package isolation

import (
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"clusternode/command"
	_ "clusternode/internal/datatype/all"
)

func TestEveryCommandIsClassified(t *testing.T) {
	unused := maps.Clone(classes)
	for _, spec := range command.NewTable(nil, command.Families()...).Specs() {
		assert.NotEqual(t, Unclassified, ClassOf(spec), "decide in classes.go whether a tenant may run %s", spec.FullName())
		root, _, _ := strings.Cut(spec.FullName(), "|")
		delete(unused, spec.FullName())
		delete(unused, root+"|*")
	}
	assert.Empty(t, unused)
}
