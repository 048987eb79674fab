package metrics

import (
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConstantsAndConditions(t *testing.T) {
	reads := 0
	self := func(n int64) int64 { return n }
	odd := func(n int64) bool { return n%2 == 1 }
	r := New("x", Section[int64]{Title: "T", Items: []Item[int64]{
		Gauge("constant", func(int64) int64 { reads++; return 7 }).Constant(),
		Gauge("always", self),
		If(odd, Gauge("odd", self).As("odd")),
		Label("both", func(int64) string { return "yes" }).Constant().When(odd),
	}})
	require.Equal(t, "# T\r\nconstant:7\r\nalways:-2\r\n", string(r.Info(nil, -2)))
	require.Equal(t, "# T\r\nconstant:7\r\nalways:11\r\nodd:11\r\nboth:yes\r\n", string(r.Info(nil, 11)))
	require.Equal(t, 1, reads)
	require.Equal(t, []string{"constant", "always", "odd", "both"}, r.Lines("t"))

	page := func(n int64) string {
		w := httptest.NewRecorder()
		Handler(r, func() int64 { return n }).ServeHTTP(w, httptest.NewRequest("GET", "/", nil))
		return w.Body.String()
	}
	require.Contains(t, page(3), "x_odd 3\n")
	require.Empty(t, page(4))
}
