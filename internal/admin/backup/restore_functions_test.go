package backup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/script"
)

func TestLastLibraryVersionInFileCounts(t *testing.T) {
	var found surveyed
	for range 2 {
		found.addLibraries([]script.StoredLibrary{{Name: "a", Code: []byte("old")}, {Name: "a", Code: []byte("new")}})
	}
	require.Equal(t, []string{"new"}, found.libraries)
}
