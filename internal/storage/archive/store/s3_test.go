package store

import (
	"bytes"
	"context"
	"encoding/pem"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// TestMain keeps the tests from using the credentials or the endpoints of their environment.
func TestMain(m *testing.M) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			os.Unsetenv(name)
		}
	}
	os.Setenv("AWS_CONFIG_FILE", os.DevNull)
	os.Setenv("AWS_SHARED_CREDENTIALS_FILE", os.DevNull)
	os.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	os.Setenv("AWS_ACCESS_KEY_ID", "hunter1")
	os.Setenv("AWS_SECRET_ACCESS_KEY", "hunter2")
	minio.DefaultRetryUnit = time.Millisecond
	m.Run()
}

func serve(t testing.TB, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func openMock(t testing.TB, handler http.HandlerFunc) *bucket {
	return mustOpen(t, Location{URL: "s3://bucket/p", Endpoint: serve(t, handler), Region: "here"}).(*bucket)
}

func refuse(w http.ResponseWriter, status int, code, message string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
}

func sendObject(w http.ResponseWriter, r *http.Request, content string) {
	http.ServeContent(w, r, "", time.Now(), strings.NewReader(content))
}

func tempFile(t *testing.T, content string) string {
	name := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(name, []byte(content), 0o600))
	return name
}

func TestOpenRefuses(t *testing.T) {
	bad := []Location{{URL: "file:///x", Region: "r"}, {URL: "s3://bucket", Region: "a/hunter"}}
	for url := range strings.FieldsSeq(`/x http://host file://x/y file:x s3:// s3:x s3://host:9000/b s3://bucket/../x s3://bucket/a//b
		s3://a:hunter@bucket s3://a:hunter/2@bucket s3://bucket?secret=hunter s3://bucket/%zz s3://b--az--x-s3`) {
		bad = append(bad, Location{URL: url})
	}
	for endpoint := range strings.FieldsSeq("host:9000 ftp://host http:// http://host/path http://a:hunter@host") {
		bad = append(bad, Location{URL: "s3://bucket", Endpoint: endpoint})
	}
	for _, at := range bad {
		s, err := Open(at)
		require.Error(t, err, at)
		require.True(t, s == nil)
		require.NotContains(t, err.Error(), "hunter")
	}
}

func TestS3Errors(t *testing.T) {
	testrun.Tier2(t)
	for _, c := range []struct {
		status     int
		code, want string
		requests   int64
	}{
		{403, "InvalidAccessKeyId", "refused the credentials", 1},
		{403, "AccessDenied", "denied access", 1},
		{404, "NoSuchBucket", "the bucket bucket does not exist", 1},
		{507, "XMinioStorageFull", "is full", 1},
		{403, "QuotaExceeded", "is full", 1},
		{503, "SlowDown", "answered SlowDown", attempts},
	} {
		var requests atomic.Int64
		ctx, s := t.Context(), openMock(t, func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			refuse(w, c.status, c.code, "two\nlines "+r.Header.Get("Authorization"))
		})
		_, getErr := s.Get(ctx, "x", 1)
		_, listErr := listNames(ctx, s, "", "")
		for _, err := range []error{getErr, listErr, s.Put(ctx, "x", nil), s.Delete(ctx, "x")} {
			require.ErrorContains(t, err, c.want)
			require.NotErrorIs(t, err, fs.ErrNotExist)
			require.NotRegexp(t, "\n|Signature=\\w|"+os.Getenv("AWS_ACCESS_KEY_ID"), err.Error())
		}
		require.Equal(t, 4*c.requests, requests.Load(), c.code)
	}
}

func TestS3Put(t *testing.T) {
	var puts, gets, rejected atomic.Int64
	s := openMock(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			sendObject(w, r, []string{"123456789 and a trailer", "12345678x", "123456789"}[gets.Add(1)-1])
			return
		}
		body, _ := io.ReadAll(r.Body)
		assert.Equal(t, "123456789", string(body))
		switch {
		case puts.Add(1) == 1:
			refuse(w, 500, "InternalError", "")
		case r.Header.Get("X-Amz-Checksum-Crc32c") == "4waSgw==":
			rejected.Add(1)
			refuse(w, 400, "InvalidArgument", "unsupported header")
		default:
			assert.Equal(t, "JfnnlDI7RTiF9RgfG2JNCw==", r.Header.Get("Content-Md5"))
		}
	})
	put := func() error { return s.Put(t.Context(), "x", []byte("123456789")) }
	require.ErrorContains(t, put(), "other bytes")
	require.ErrorContains(t, put(), "other bytes")
	require.NoError(t, put())
	require.NoError(t, put())
	require.Equal(t, []int64{3, 1}, []int64{gets.Load(), rejected.Load()})
}

func TestS3ResumesADownload(t *testing.T) {
	s := openMock(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Range") == "" {
			w.Header().Set("Content-Length", "6")
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			io.WriteString(w, "ab")
			return
		}
		if strings.HasSuffix(r.URL.Path, "replaced") {
			w.Header().Set("ETag", `"new"`)
		}
		sendObject(w, r, "abcdef")
	})
	got, err := s.Get(t.Context(), "x", 6)
	require.NoError(t, err)
	require.Equal(t, "abcdef", string(got))
	_, err = s.Get(t.Context(), "replaced", 6)
	require.ErrorContains(t, err, "changed")
}

func TestS3ListsShortPages(t *testing.T) {
	testrun.Tier2(t)
	s := openMock(t, func(w http.ResponseWriter, r *http.Request) {
		token := r.URL.Query().Get("continuation-token")
		if len(token) == 4 || r.URL.Query().Get("start-after") == "p/b/c" {
			io.WriteString(w, "<ListBucketResult><Conte")
			return
		}
		fmt.Fprintf(w, "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>%sx</NextContinuationToken>", token)
		if key := []string{"p/a", "", "p/b/", "p/b/c"}[len(token)]; key != "" {
			fmt.Fprintf(w, "<Contents><Key>%s</Key></Contents>", key)
		}
		io.WriteString(w, "</ListBucketResult>")
	})
	names, err := listNames(t.Context(), s, "", "")
	require.Equal(t, []string{"a", "b/c"}, names)
	require.Error(t, err, "a damaged page must not pass for the end")
}

func TestS3DeletesInBatches(t *testing.T) {
	var keys atomic.Int64
	s := openMock(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		count, code := bytes.Count(body, []byte("<Key>")), "NoSuchKey"
		assert.LessOrEqual(t, count, 1000)
		if keys.Add(int64(count)) == 2001 {
			code = "AccessDenied"
		}
		fmt.Fprintf(w, "<DeleteResult><Error><Key>p/x</Key><Code>%s</Code></Error></DeleteResult>", code)
	})
	require.ErrorContains(t, s.Delete(t.Context(), strings.Fields(strings.Repeat("x ", 2001))...), "denied access")
}

func TestS3AbortsAFailedCompletion(t *testing.T) {
	testrun.Tier2(t)
	var aborted atomic.Bool
	s := openMock(t, func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		switch {
		case r.URL.Query().Has("uploads"):
			io.WriteString(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
		case r.Method == http.MethodPost:
			refuse(w, http.StatusOK, "InternalError", "") // S3 sends the status before it knows the result
		case r.Method == http.MethodDelete:
			aborted.Store(true)
			w.WriteHeader(http.StatusNoContent)
		}
	})
	require.ErrorContains(t, s.Upload(t.Context(), "x", bytes.NewReader(make([]byte, firstPartSize))), "InternalError")
	require.True(t, aborted.Load())
	require.LessOrEqual(t, partSize(maxParts), int64(5<<30))
}

// pipeListener accepts connections in memory, which work with a fake clock.
type pipeListener chan net.Conn

func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }
func (l pipeListener) Close() error   { return nil }

func (l pipeListener) Accept() (net.Conn, error) {
	if conn, ok := <-l; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func TestS3TimeLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const piece, pieces = 64 << 10, 5
		listener := make(pipeListener)
		defer close(listener)
		go http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			pause := map[string]time.Duration{"/bucket/slow": 9 * time.Second, "/bucket/hung": time.Minute}[r.URL.Path]
			if r.Header.Get("Range") != "" {
				time.Sleep(pause)
			}
			if r.Method == http.MethodGet {
				w.Header().Set("Content-Length", fmt.Sprint(piece*pieces))
				w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			}
			for range pieces {
				if r.Method == http.MethodGet {
					w.Write(make([]byte, piece))
					w.(http.Flusher).Flush()
				}
				time.Sleep(pause)
				io.CopyN(io.Discard, r.Body, piece)
			}
		}))
		defer time.Sleep(time.Hour) // for the handlers
		ctx, s := t.Context(), mustOpen(t, Location{URL: "s3://bucket", Endpoint: "http://127.0.0.1", Region: "here"}).(*bucket)
		s.transport.http.DialContext = func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			listener <- server
			return client, nil
		}
		data, began := make([]byte, piece*pieces), time.Now()
		require.ErrorContains(t, s.Put(ctx, "hung", data), "does not respond")
		require.Equal(t, stallLimit, time.Since(began).Truncate(time.Second))
		_, err := s.Get(ctx, "hung", piece*pieces)
		require.ErrorContains(t, err, "does not respond")
		require.Equal(t, stallLimit+briefPatience, time.Since(began).Truncate(time.Second), "a download that has begun is resumed")
		require.NoError(t, s.Put(ctx, "slow", data)) // also reads it back

		content, _, err := s.Download(ctx, "fast")
		require.NoError(t, err)
		defer content.Close()
		time.Sleep(time.Hour)
		_, err = io.Copy(io.Discard, content)
		require.NoError(t, err, "the reader may pause")
	})
}

func TestS3Environment(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		assert.Contains(t, r.Header.Get("Authorization"), "/north/s3/")
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	put := func() error {
		s := mustOpen(t, Location{URL: "s3://bucket"})
		require.Equal(t, server.URL, s.(*bucket).client.EndpointURL().String())
		return s.Put(t.Context(), "x", nil)
	}
	t.Setenv("AWS_REGION", "north")
	t.Setenv("AWS_ENDPOINT_URL", server.URL)
	require.ErrorContains(t, put(), "certificate")
	t.Setenv("AWS_ENDPOINT_URL", "overridden")
	t.Setenv("AWS_ENDPOINT_URL_S3", server.URL)
	t.Setenv("AWS_CA_BUNDLE", tempFile(t, ""))
	require.ErrorContains(t, put(), "AWS_CA_BUNDLE")
	t.Setenv("AWS_CA_BUNDLE", tempFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))))
	require.NoError(t, put())
}
