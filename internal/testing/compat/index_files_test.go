package compat

import (
	"slices"
	"strconv"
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
	awaitIndex(t, s, "products", 20)
	for _, query := range []string{"sneaker", "@color:{c3}", "@price:[5 7]", "*=>[KNN 3 @v $v]"} {
		text += render(do(t, s, "FT.SEARCH", "shop", query, "NOCONTENT", "SORTBY", "price", "PARAMS", "2", "v", "0015", "DIALECT", "2")) + "\n"
	}
	if slices.Contains(texts(do(t, s, "FT._LIST")), "places") {
		text += extendedSearchResults(t, s)
	}
	return text
}

// extendedSearchResults lists the replies to queries that need CJK text, phonetic matching, shapes and a dictionary.
func extendedSearchResults(t *testing.T, s *testserver.Server) (text string) {
	awaitIndex(t, s, "places", 2)
	for _, query := range []string{"@city:北京", "@owner:steven", "@area:[CONTAINS $point]"} {
		v := do(t, s, "FT.SEARCH", "places", query, "NOCONTENT", "PARAMS", "2", "point", "POINT(2 2)", "DIALECT", "2")
		text += render(v) + "\n"
	}
	return text + render(do(t, s, "FT.DICTDUMP", "names")) + "\n"
}

func awaitIndex(t *testing.T, s *testserver.Server, name string, documents int) {
	poll.Until(t, func() bool {
		v, err := s.Do("FT.SEARCH", name, "*", "NOCONTENT")
		return err == nil && v.Elems[0].Str == strconv.Itoa(documents)
	}, "the index "+name)
}

// loadIndexes starts a standalone server from files with index definitions, and a graph file.
func loadIndexes(t *testing.T, bin testserver.Binary, dir, want string) {
	s := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: indexArgs(dir)})
	require.Equal(t, want, searchResults(t, s))
	require.Contains(t, do(t, s, "INFO", "search").Str, "search_graphs_loaded:1")
}

// segmentDocuments is the number of documents in the recorded index file.
const segmentDocuments = 100

// segmentResults lists the replies to queries of the index that has an index file.
func segmentResults(t *testing.T, s *testserver.Server) (text string) {
	awaitIndex(t, s, "pages", segmentDocuments)
	for _, query := range []string{"w0x0", "w49x99", "w7x4*", "@n:[5 7]"} {
		text += render(do(t, s, "FT.SEARCH", "pages", query, "NOCONTENT", "SORTBY", "n")) + "\n"
	}
	return text
}

// loadSegments starts a standalone server beside an index file. That is a cache which only its own version uses.
// Any other must build the index from the keys, and must not take the file for a damaged one.
func loadSegments(t *testing.T, bin testserver.Binary, dir, want string) {
	s := testserver.Start(t, bin, testserver.Options{Dir: dir})
	require.Equal(t, want, segmentResults(t, s))
	if !strings.Contains(do(t, s, "INFO", "search").Str, "search_indexes_loaded:1") {
		require.Contains(t, s.Log(), "it is from another release")
	}
}
