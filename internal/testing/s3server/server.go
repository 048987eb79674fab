package s3server

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// Every server has these credentials, so parallel tests can share one environment.
const (
	AccessKey = "test-access-key"
	SecretKey = "test-secret-key"
	Region    = "us-east-1"
)

// Server is a running S3 server with one empty bucket. It refuses requests without its credentials.
type Server struct {
	Endpoint string // http://127.0.0.1:PORT
	Bucket   string
	PID      int
	log      string
}

// Start starts a server on loopback, and returns when it has stored an object. It ends with the test, which fails if
// SeaweedFS is not installed.
func Start(t testing.TB) *Server {
	t.Helper()
	s, stop, err := Launch()
	require.NoError(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the end of SeaweedFS' log:\n%s", s.logTail())
		}
		stop()
	})
	return s
}

// Launch is Start outside a test. stop ends the server and deletes its data.
func Launch() (s *Server, stop func(), err error) {
	weed, err := testserver.Oracle("seaweedfs")
	if err != nil {
		return nil, nil, err
	}
	port, err := testserver.FreePorts(4) // each gRPC port is 10000 higher, like a bus port
	if err != nil {
		return nil, nil, err
	}
	dir, err := os.MkdirTemp("", "s3server-*")
	if err != nil {
		return nil, nil, err
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		return nil, nil, errors.Join(err, os.RemoveAll(dir))
	}
	defer log.Close()

	cmd := exec.Command(weed.Path, "-logtostderr", "server", "-s3", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
		fmt.Sprint("-s3.port=", port), fmt.Sprint("-master.port=", port+1),
		fmt.Sprint("-volume.port=", port+2), fmt.Sprint("-filer.port=", port+3),
		"-s3.port.iceberg=0", "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock",
		"-master.telemetry=false", "-master.peers=none", "-master.electionTimeout=100ms",
		"-volume.max=100", "-volume.minFreeSpace=0")
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
	cmd.Env = append(Credentials(), "HOME="+dir, "TMPDIR="+dir, "WEED_MASTER_VOLUME_GROWTH_COPY_1=1")
	if err := cmd.Start(); err != nil {
		return nil, nil, errors.Join(err, os.RemoveAll(dir))
	}
	stop = func() {
		cmd.Process.Kill()
		cmd.Wait()
		os.RemoveAll(dir)
	}

	s = &Server{Endpoint: fmt.Sprint("http://127.0.0.1:", port), Bucket: "archive", PID: cmd.Process.Pid, log: log.Name()}
	if err := poll.Wait(s.prepare); err != nil {
		err = fmt.Errorf("the S3 server did not start: %w\n%s", err, s.logTail())
		stop()
		return nil, nil, err
	}
	return s, stop, nil
}

func (s *Server) logTail() []byte {
	text, _ := os.ReadFile(s.log)
	return text[max(0, len(text)-4000):]
}

func (s *Server) prepare() error {
	if _, err := s.Request(http.MethodPut, "", nil); err != nil && !strings.Contains(err.Error(), "BucketAlready") {
		return err
	}
	if _, err := s.Request(http.MethodPut, "/probe", make([]byte, 4096)); err != nil {
		return err
	}
	_, err := s.Request(http.MethodDelete, "/probe", nil)
	return err
}

// Request sends a signed request and returns the reply's body. target follows the bucket, as in "/key" or "?uploads".
func (s *Server) Request(method, target string, body []byte) (string, error) {
	request, err := http.NewRequest(method, s.Endpoint+"/"+s.Bucket+target, bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Close = true
	request.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	client := http.Client{Timeout: time.Minute}
	response, err := client.Do(signer.SignV4(*request, AccessKey, SecretKey, "", Region))
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	reply, err := io.ReadAll(response.Body)
	if response.StatusCode >= 300 {
		err = fmt.Errorf("%s: %s", response.Status, reply)
	}
	return string(reply), err
}

// URL returns the s3:// URL of a prefix in the bucket.
func (s *Server) URL(prefix string) string { return "s3://" + s.Bucket + "/" + prefix }

// Credentials returns the NAME=VALUE variables for a client that is given its endpoint in another way.
func Credentials() []string {
	return []string{"AWS_ACCESS_KEY_ID=" + AccessKey, "AWS_SECRET_ACCESS_KEY=" + SecretKey, "AWS_SESSION_TOKEN=",
		"AWS_REGION=" + Region, "AWS_CA_BUNDLE=", "AWS_EC2_METADATA_DISABLED=true"}
}

// Env returns Credentials and the endpoint, for a child process.
func (s *Server) Env() []string { return append(Credentials(), "AWS_ENDPOINT_URL_S3="+s.Endpoint) }

// SetCredentials puts Credentials into the environment of this process for good. Unlike t.Setenv, it works in
// parallel tests. Each client still needs the endpoint.
func SetCredentials() {
	for _, variable := range Credentials() {
		name, value, _ := strings.Cut(variable, "=")
		os.Setenv(name, value)
	}
}
