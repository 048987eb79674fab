package topology

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBriefNames(t *testing.T) {
	names := NamesOfInfo("cluster_node_names:a n-1,b n-10,c n-10\r\n")
	for id, want := range map[string]string{"a": "n-1", "c": "host:1 (n-10)", "d": "host:1", "": "host:1"} {
		require.Equal(t, want, names.Brief(id, "host:1"))
	}
}
