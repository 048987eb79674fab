package compat

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func indexArgs(dir string) []string {
	if strings.HasSuffix(dir, "-aof") {
		return []string{"--appendonly", "yes"}
	}
	return nil
}

// searchResults lists the replies to queries that need the fields, the alias and the synonyms of the recorded index.
func searchResults(t *testing.T, s *testserver.Server) (text string) {
	poll.Until(t, func() bool {
		v, err := s.Do("FT.SEARCH", "products", "*", "NOCONTENT")
		return err == nil && v.Elems[0].Str == "20"
	}, "the index")
	for _, query := range []string{"sneaker", "@color:{c3}", "@price:[5 7]", "*=>[KNN 3 @v $v]"} {
		text += render(do(t, s, "FT.SEARCH", "shop", query, "NOCONTENT", "SORTBY", "price", "PARAMS", "2", "v", "0015", "DIALECT", "2")) + "\n"
	}
	return text
}

// loadIndexes starts a standalone server from files with index definitions, and a graph file.
func loadIndexes(t *testing.T, bin testserver.Binary, dir, want string) {
	s := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: indexArgs(dir)})
	require.Equal(t, want, searchResults(t, s))
	require.Contains(t, do(t, s, "INFO", "search").Str, "search_graphs_loaded:1")
}
