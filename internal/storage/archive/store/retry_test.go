package store

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/s3server"
	"clusternode/internal/testing/testrun"
)

// openInBubble returns a store whose server runs on the fake clock. It is a tool's store if waiting is set.
func openInBubble(t *testing.T, waiting func(error), handler http.HandlerFunc) *bucket {
	listener := make(pipeListener)
	go http.Serve(listener, handler)
	t.Cleanup(func() {
		time.Sleep(time.Hour) // for the handlers
		close(listener)
	})
	s := mustOpen(t, Location{URL: "s3://bucket", Endpoint: "http://127.0.0.1"}).(*bucket)
	if waiting != nil {
		s.notices = &notices{waiting: waiting}
	}
	s.transport.http.DialContext = func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		listener <- server
		return client, nil
	}
	return s
}

func kindOf(r *http.Request) string {
	if r.URL.Path == "/" {
		return "STS"
	}
	for _, parameter := range []string{"location", "list-type", "delete", "uploads", "partNumber", "uploadId"} {
		if r.URL.Query().Has(parameter) {
			return parameter
		}
	}
	return r.Method
}

// fakeS3 lists one numbered folder with one object on each page. Every object has the content "content".
type fakeS3 struct {
	pages int

	mu        sync.Mutex
	token     string
	completed bool
}

func (f *fakeS3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	f.mu.Lock()
	defer f.mu.Unlock()
	switch kindOf(r) {
	case "STS":
		fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult>
			<Credentials><AccessKeyId>hunter1</AccessKeyId><SecretAccessKey>hunter2</SecretAccessKey><Expiration>%s</Expiration></Credentials>
			</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
	case "location":
		io.WriteString(w, "<LocationConstraint>here</LocationConstraint>")
	case "list-type":
		last, _, _ := strings.Cut(max(r.FormValue("start-after"), r.FormValue("continuation-token")), "/")
		n, _ := strconv.Atoi(last)
		entry := fmt.Sprintf("<Contents><Key>%04d/x</Key></Contents>", n+1)
		if r.FormValue("delimiter") != "" {
			entry = fmt.Sprintf("<CommonPrefixes><Prefix>%04d/</Prefix></CommonPrefixes>", n+1)
		}
		fmt.Fprintf(w, "<ListBucketResult><IsTruncated>%t</IsTruncated><NextContinuationToken>%04d</NextContinuationToken>%s</ListBucketResult>",
			n+1 < f.pages, n+1, entry)
	case "delete":
		io.WriteString(w, "<DeleteResult></DeleteResult>")
	case "uploads":
		f.token = r.Header.Get(tokenHeader)
		io.WriteString(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
	case "uploadId":
		if f.completed || bytes.Count(body, []byte("<Part>")) != 1 {
			refuse(w, 404, "NoSuchUpload", "")
			return
		}
		f.completed = true
		io.WriteString(w, "<CompleteMultipartUploadResult><Bucket>bucket</Bucket></CompleteMultipartUploadResult>")
	case "GET", "HEAD":
		if f.completed {
			w.Header().Set(tokenHeader, f.token)
		}
		sendObject(w, r, "content")
	}
}

var stall = s3server.Fault{Name: "stall", Serve: func(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
	io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
}}

// exercise runs an operation that sends a kind of request.
func exercise(ctx context.Context, s *bucket, kind string) error {
	switch kind {
	case "list-type":
		_, err := listNames(ctx, s, "", "")
		return err
	case "delete":
		return s.Delete(ctx, "x")
	case "uploads":
		return s.Upload(ctx, "x", bytes.NewReader(make([]byte, firstPartSize)))
	case "partNumber", "uploadId":
		return s.sendParts(ctx, multipart{key: "x", id: "1", token: "token"}, []byte("content"), http.NoBody)
	}
	return s.Put(ctx, "x", []byte("content"))
}

// inEachOutage runs f with a store that has worked before, and that fails one kind of request for the next 5 minutes.
func inEachOutage(t *testing.T, f func(t *testing.T, s *bucket, kind string)) {
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "")
	t.Setenv("AWS_ENDPOINT_URL_STS", "http://127.0.0.1")
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", tempFile(t, "token"))
	for kind := range strings.FieldsSeq("STS location GET PUT list-type delete uploads partNumber uploadId") {
		for _, fault := range append(slices.Clone(s3server.Faults), stall) {
			t.Run(kind+"/"+fault.Name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					server := &fakeS3{token: "token"}
					begin := time.Now().Add(2 * time.Hour) // The credentials have expired by then.
					s := openInBubble(t, func(error) {}, func(w http.ResponseWriter, r *http.Request) {
						if since := time.Since(begin); kindOf(r) == kind && since >= 0 && since < 5*time.Minute {
							fault.Serve(w, r, server)
						} else {
							server.ServeHTTP(w, r)
						}
					})
					require.NoError(t, s.chain.refresh(t.Context()))
					s.transport.answered.Store(true)
					time.Sleep(time.Until(begin))
					f(t, s, kind)
				})
			})
		}
	}
}

func TestToolOutlastsAnOutage(t *testing.T) {
	testrun.Tier2(t)
	inEachOutage(t, func(t *testing.T, s *bucket, kind string) {
		told := 0
		s.notices.waiting = func(error) { told++ }
		require.NoError(t, exercise(t.Context(), s, kind))
		require.Positive(t, told)
		require.LessOrEqual(t, told, 11)
	})
}

func TestInterruptEndsRetries(t *testing.T) {
	testrun.Tier2(t)
	inEachOutage(t, func(t *testing.T, s *bucket, kind string) {
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Minute, cancel)
		want := time.Now().Add(time.Minute)
		if kind == "uploads" {
			want = want.Add(cleanupGrace)
		}
		err := exercise(ctx, s, kind)
		require.ErrorIs(t, err, context.Canceled)
		require.ErrorContains(t, err, "interrupted")
		require.Zero(t, time.Since(want))
	})
}

func TestRetriesEnd(t *testing.T) {
	tool := func(error) {}
	throttle := func(w http.ResponseWriter, _ *http.Request) { refuse(w, 503, "SlowDown", "") }
	for name, c := range map[string]struct {
		waiting func(error)
		handler http.HandlerFunc
		want    string
		within  time.Duration
	}{
		"node":      {nil, throttle, "SlowDown", 2 * time.Second},
		"tool":      {tool, throttle, "retried for 15 minutes", 16 * time.Minute},
		"denied":    {tool, func(w http.ResponseWriter, _ *http.Request) { refuse(w, 403, "AccessDenied", "why") }, "why", 0},
		"no bucket": {tool, func(w http.ResponseWriter, _ *http.Request) { refuse(w, 404, "NoSuchBucket", "") }, "create it", 0},
		"web site":  {tool, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "<html></html>") }, "check the endpoint", 0},
		"silent":    {tool, func(w http.ResponseWriter, r *http.Request) { stall.Serve(w, r, nil) }, "does not respond", 31 * time.Second},
		"closed":    {tool, nil, "refused", 2 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := openInBubble(t, c.waiting, c.handler)
			if c.handler == nil {
				s.transport.http.DialContext = func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED }
			}
			began := time.Now()
			_, err := s.Get(t.Context(), "x", 100)
			require.ErrorContains(t, err, c.want, name)
			require.LessOrEqual(t, time.Since(began), c.within, name)
		})
	}
}

func TestToolWaitsForASlowServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openInBubble(t, func(error) {}, func(w http.ResponseWriter, r *http.Request) {
			if kindOf(r) != "location" {
				time.Sleep(time.Minute)
			}
			new(fakeS3).ServeHTTP(w, r)
		})
		require.NoError(t, exercise(t.Context(), s, "list-type"))
	})
}

func TestNodeListsAFlakyStore(t *testing.T) {
	testrun.Tier2(t)
	synctest.Test(t, func(t *testing.T) {
		const pages = 600
		s := openInBubble(t, nil, s3server.FailOneInTen(1, &fakeS3{pages: pages}).ServeHTTP)
		names, err := listNames(t.Context(), s, "", "")
		require.NoError(t, err)
		require.Len(t, names, pages)
		folders, err := s.Folders(t.Context(), "")
		require.NoError(t, err)
		require.Len(t, folders, pages)
	})
}

func TestDeleteRetriesOnlyFailedKeys(t *testing.T) {
	var requests atomic.Int64
	s := openMock(t, func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		body, _ := io.ReadAll(r.Body)
		keys := regexp.MustCompile("<Key>.*?</Key>").FindAll(body, -1)
		fmt.Fprintf(w, "<DeleteResult><Deleted>%s</Deleted>", keys[0])
		for _, key := range keys[1:] {
			fmt.Fprintf(w, "<Error>%s<Code>SlowDown</Code></Error>", key)
		}
		io.WriteString(w, "</DeleteResult>")
	})
	require.NoError(t, s.Delete(t.Context(), strings.Split("abcdefghijkl", "")...))
	require.EqualValues(t, 12, requests.Load())
}

func TestOlderObjectDoesNotPassForALostUpload(t *testing.T) {
	s := openMock(t, (&fakeS3{token: "older", completed: true}).ServeHTTP)
	require.ErrorContains(t, exercise(t.Context(), s, "uploadId"), "NoSuchUpload")
}

func TestUnreadableUploadIsNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var puts atomic.Int64
		var allowed atomic.Bool
		s := openInBubble(t, nil, func(w http.ResponseWriter, r *http.Request) {
			if kindOf(r) == "PUT" {
				puts.Add(1)
			}
			if kindOf(r) == "GET" && !allowed.Load() {
				refuse(w, 403, "AccessDenied", "hunter2 lacks\nkms:Decrypt"+strings.Repeat(".", 5000))
			} else {
				new(fakeS3).ServeHTTP(w, r)
			}
		})
		put := func(name string) error { return s.Put(t.Context(), name, []byte("content")) }
		for _, name := range []string{"x", "x", "probe", "x"} {
			err := put(name)
			require.ErrorContains(t, err, "kms:Decrypt")
			require.NotRegexp(t, "hunter|\n|.{800}", err.Error())
		}
		require.EqualValues(t, 1, puts.Load())
		time.Sleep(replaceUnreadAfter)
		require.Error(t, put("x"))
		allowed.Store(true)
		require.NoError(t, put("x"))
		require.EqualValues(t, 2, puts.Load())
	})
}

func TestOtherReplyIsNoEmptyListing(t *testing.T) {
	testrun.Tier2(t)
	const declaration = `<?xml version="1.0" encoding="UTF-8"?>` + "\n"
	for reply, want := range map[string]string{
		"<html><body>Sign in</body></html>": "check the endpoint",
		"Sign in <":                         "retried for 15 minutes",
		declaration + "<Error><Code>AccessDenied</Code></Error>": "denied access",
		declaration + "<Error><Code>SlowDown</Code></Error>":     "SlowDown (retried for 15 minutes)",
		declaration: "retried for 15 minutes",
	} {
		synctest.Test(t, func(t *testing.T) {
			s := openInBubble(t, func(error) {}, func(w http.ResponseWriter, r *http.Request) {
				if kindOf(r) == "list-type" {
					io.WriteString(w, reply)
				} else {
					new(fakeS3).ServeHTTP(w, r)
				}
			})
			require.ErrorContains(t, exercise(t.Context(), s, "list-type"), want, reply)
			_, err := s.Folders(t.Context(), "")
			require.ErrorContains(t, err, want, reply)
		})
	}
}

func TestHungCredentialSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openInBubble(t, nil, new(fakeS3).ServeHTTP)
		release := make(chan struct{})
		renewal := s.chain.renewals.DoChan("", func() (any, error) {
			<-release
			return nil, nil
		})
		require.ErrorContains(t, exercise(t.Context(), s, "PUT"), "credential_process")

		s.chain.current.Store(&credentials.Value{AccessKeyID: "hunter1", SecretAccessKey: "hunter2", Expiration: time.Now().Add(time.Hour)})
		require.NoError(t, exercise(t.Context(), s, "PUT"), "the current credentials are still valid")
		time.Sleep(time.Hour)
		require.ErrorContains(t, exercise(t.Context(), s, "PUT"), "credential_process")

		close(release)
		<-renewal
		require.NoError(t, exercise(t.Context(), s, "PUT"))
	})
}
