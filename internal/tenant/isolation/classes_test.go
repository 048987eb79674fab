package isolation

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"clusternode/command"
	_ "clusternode/internal/datatype/all"
	"clusternode/internal/trait"
)

func TestEveryCommandIsClassified(t *testing.T) {
	for _, spec := range command.NewTable(nil, command.Families()...).Specs() {
		assert.NotEqual(t, spec.Traits.Has(trait.NoTenants), Allowed(spec), "give %s one of the traits NoTenants, Scoped and Neutral", spec.FullName())
	}
}
