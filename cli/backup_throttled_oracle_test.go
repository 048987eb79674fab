//go:build oracle

package cli

import (
	"bufio"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/spill"
	"clusternode/internal/testing/s3server"
	"clusternode/internal/testing/testrun"
)

// While a backup waits for the store, it does not read the snapshot, so the node closes that link after repl-timeout.
func TestBackupOutlastsThrottling(t *testing.T) {
	testrun.Tier3(t)
	r := newRestoreTarget(t)
	r.do("CONFIG SET rdbcompression no repl-diskless-sync-delay 0; SET a 1; SETRANGE large 60000000 x")
	server := s3server.Start(t).Flaky(t, 1)
	s3server.SetCredentials()
	target, err := url.Parse(server.Endpoint)
	require.NoError(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	var recovered atomic.Bool
	throttling := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut && !recovered.Load() {
			io.Copy(io.Discard, r.Body)
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(throttling.Close)

	tool := exec.CommandContext(t.Context(), r.Binary.Path, "cluster", "backup", r.Addr, "--to", server.URL("b"), "--s3-endpoint", throttling.URL)
	tool.Env = s3server.Credentials()
	pipe, err := tool.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, tool.Start())
	stderr := bufio.NewReader(pipe)
	line, err := stderr.ReadString('\n')
	require.NoError(t, err)
	require.Regexp(t, "^Waiting .* 503", line)
	require.Equal(t, "1", r.do("CLIENT KILL TYPE replica").Str)
	recovered.Store(true)
	rest, _ := io.ReadAll(stderr)
	require.NoError(t, tool.Wait(), "%s", rest)

	r.do("FLUSHALL")
	r.expect(exitOK, "restore --yes "+r.Addr+" --from "+server.URL("b")+" --s3-endpoint "+server.Endpoint)
	require.Equal(t, "1,,", r.abc())
	require.Equal(t, "60000001", r.do("STRLEN large").Str)
}

// A store that stays throttled would make the node end every snapshot that is streamed to it.
func TestBackupOutlastsRepeatedThrottling(t *testing.T) {
	testrun.Tier3(t)
	if spill.InMemory(os.TempDir()) {
		t.Skip("a backup does not buffer snapshots in a tmpfs")
	}
	r := newRestoreTarget(t)
	r.do("CONFIG SET rdbcompression no repl-diskless-sync-delay 0; SET a 1; SETRANGE large 60000000 x")
	server := s3server.Start(t)
	s3server.SetCredentials()
	target, err := url.Parse(server.Endpoint)
	require.NoError(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	var uploads atomic.Int64
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.URL.Query().Get("partNumber") == "1" {
			if uploads.Add(1) > 2 {
				io.Copy(io.Discard, request.Body)
				w.WriteHeader(http.StatusForbidden) // ends a backup that would keep taking snapshots
				return
			}
			r.do("CLIENT KILL TYPE replica")
		}
		proxy.ServeHTTP(w, request)
	}))
	t.Cleanup(slow.Close)

	r.expect(exitOK, "backup "+r.Addr+" --to "+server.URL("b")+" --s3-endpoint "+slow.URL)
	require.EqualValues(t, 2, uploads.Load())
	r.do("FLUSHALL")
	r.expect(exitOK, "restore --yes "+r.Addr+" --from "+server.URL("b")+" --s3-endpoint "+server.Endpoint)
	require.Equal(t, "1,,", r.abc())
	require.Equal(t, "60000001", r.do("STRLEN large").Str)
}
