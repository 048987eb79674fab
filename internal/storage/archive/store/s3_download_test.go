package store

import (
	"io"
	"net/http"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestGetRestartsAfterAnOverwrite(t *testing.T) {
	for _, replacement := range []string{"ABCDEF", "ABCDEFGH", "A"} {
		var replaced atomic.Bool
		s := openMock(t, func(w http.ResponseWriter, r *http.Request) {
			if replaced.Swap(true) {
				w.Header().Set("ETag", strconv.Quote(replacement))
				sendObject(w, r, replacement)
				return
			}
			w.Header().Set("ETag", `"old"`)
			w.Header().Set("Content-Length", "6")
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			io.WriteString(w, "ab")
		})
		got, err := s.Get(t.Context(), "x", 100)
		require.NoError(t, err)
		require.Equal(t, replacement, string(got))
	}
}
