//go:build oracle

package cli

import (
	"crypto/rand"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/s3server"
)

func TestBackupToS3(t *testing.T) {
	t.Parallel()
	s3server.SetCredentials()
	server := s3server.Start(t)
	source, target := startSyncSide(t, 3, 0), startSyncSide(t, 0, 0)
	source.setFixedKeys()
	large := make([]byte, 9<<20) // needs two parts
	rand.Read(large)
	require.NoError(t, source.client.Set(t.Context(), "large", large, 0).Err())
	backUp := func(prefix, endpoint string) ran {
		return run(t, "backup", source.addr(), "--to", server.URL(prefix), "--s3-endpoint", endpoint)
	}

	address, err := url.Parse(server.Endpoint)
	require.NoError(t, err)
	relay := httputil.NewSingleHostReverseProxy(address)
	full := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/archive/failed/backup.json" {
			w.WriteHeader(http.StatusInsufficientStorage)
			return
		}
		relay.ServeHTTP(w, r)
	}))
	defer full.Close()
	require.Contains(t, backUp("failed", full.URL).err, "the store is full")
	left, err := server.Request(http.MethodGet, "?list-type=2", nil)
	require.NoError(t, err)
	require.NotContains(t, left, ".rdb")

	got := backUp("monday", server.Endpoint)
	require.Zero(t, got.status, got)
	require.Contains(t, backUp("monday", server.Endpoint).err, "already exists")
	succeed(t, "restore", target.addr(), "--from", server.URL("monday"), "--s3-endpoint", server.Endpoint, "--yes")
	requireSameData(t, source, target)
}
