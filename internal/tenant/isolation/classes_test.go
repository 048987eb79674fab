package isolation

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	_ "clusternode/internal/datatype/all"
	"clusternode/internal/trait"
)

func TestEveryCommandIsClassified(t *testing.T) {
	for _, spec := range core.NewTable(nil, families.All()...).Specs() {
		assert.NotEqual(t, spec.Traits.Has(trait.NoTenants), Allowed(spec), "give %s one of the traits NoTenants, Scoped and Neutral", spec.FullName())
	}
}
