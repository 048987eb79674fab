package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"golang.org/x/sync/singleflight"
)

const (
	// rereadAfter is how long credentials without an expiration are used before their source is read again.
	rereadAfter = time.Minute
	// metadataTimeout limits a request to the metadata service of a container or an instance.
	metadataTimeout = 2 * time.Second
	// renewalLimit is how long a request waits for a credential_process. The other sources have shorter limits.
	renewalLimit = time.Minute
)

var errNoCredentials = errors.New("no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a profile or a role")

var errHungProcess = errors.New("cannot get S3 credentials: the profile's credential_process has run for over a minute. If it hangs, kill it")

// credentialChain finds credentials in the order of the AWS SDK for Go. Unlike the client's own chain, it reports
// the failure of a configured source and never falls back to anonymous requests.
type credentialChain struct {
	region    string
	transport *transport

	current  atomic.Pointer[credentials.Value]
	refused  atomic.Bool        // the store has refused the current credentials
	inClient *credentials.Value // what the client has cached; guarded by the client
	renewals singleflight.Group

	mu        sync.Mutex
	refreshAt time.Time
}

func (c *credentialChain) IsExpired() bool { return c.inClient != c.current.Load() }

func (c *credentialChain) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return c.Retrieve()
}

// Retrieve does no I/O, because the client calls it with a lock that an interrupt cannot break. refresh comes first.
func (c *credentialChain) Retrieve() (credentials.Value, error) {
	c.inClient = c.current.Load()
	if c.inClient == nil {
		return credentials.Value{}, errNoCredentials
	}
	return *c.inClient, nil
}

// refresh renews the credentials if that is due.
func (c *credentialChain) refresh(ctx context.Context) error {
	c.mu.Lock()
	due := c.refused.Load() || time.Now().After(c.refreshAt)
	c.mu.Unlock()
	if !due {
		return nil
	}
	select {
	case result := <-c.renewals.DoChan("", func() (any, error) { return nil, c.renew(c.find()) }):
		return result.Err
	case <-time.After(renewalLimit):
		return c.renew(credentials.Value{}, classifiedError{errHungProcess, c.outage(permanent)})
	case <-ctx.Done():
		return ctx.Err()
	}
}

// renew installs the result of a lookup.
func (c *credentialChain) renew(value credentials.Value, err error) error {
	if err != nil {
		// The refresh is early, so an outage of the source need not interrupt uploads.
		old := c.current.Load()
		if old == nil || c.refused.Load() || time.Until(old.Expiration) < rereadAfter {
			return err
		}
		value = *old
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current.Store(&value)
	c.refused.Store(false)
	c.refreshAt = time.Now().Add(rereadAfter)
	if !value.Expiration.IsZero() {
		c.refreshAt = time.Now().Add(time.Until(value.Expiration) / 2)
	}
	return nil
}

// outage returns the class of a source's unexplained failure: temporary if the source has worked, and otherwise atFirst.
func (c *credentialChain) outage(atFirst errorClass) errorClass {
	if c.current.Load() != nil {
		return temporary
	}
	return atFirst
}

func (c *credentialChain) find() (credentials.Value, error) {
	value, _ := new(credentials.EnvAWS).RetrieveWithCredContext(nil)
	if value.AccessKeyID != "" && value.SecretAccessKey != "" {
		return value, nil
	} else if value.AccessKeyID != "" || value.SecretAccessKey != "" {
		return value, errors.New("incomplete S3 credentials: set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	remote := &http.Client{Transport: c.transport, Timeout: stallLimit}
	if os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "" {
		return fromRole("the web identity", c.outage(doubtful), &credentials.IAM{Client: remote, Endpoint: configuredEndpoint("STS"), Region: c.region})
	}
	if value, err := fromProfile(remote); err != nil {
		return value, classifiedError{err, c.outage(permanent)}
	} else if value.AccessKeyID != "" {
		return value, nil
	}
	local := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: metadataTimeout} // without a proxy
	if os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "" || os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "" {
		return fromRole("the container's role", c.outage(doubtful), &credentials.IAM{Client: local})
	}
	if strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true") {
		return value, errNoCredentials
	}
	endpoint := strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	value, err := fromRole("the instance's role", c.outage(permanent), &credentials.IAM{Client: local, Endpoint: endpoint})
	if err != nil {
		err = fmt.Errorf("%w (%w)", errNoCredentials, err)
	}
	return value, err
}

// fromProfile reads the shared AWS files. The default profile may be absent or have no credentials.
func fromProfile(client *http.Client) (credentials.Value, error) {
	value, err := new(credentials.FileAWSCredentials).RetrieveWithCredContext(&credentials.CredContext{Client: client})
	if profile := os.Getenv("AWS_PROFILE"); profile != "" && value.AccessKeyID == "" {
		// The parser's error may quote a line with a secret.
		return value, fmt.Errorf("cannot get S3 credentials from the profile %q: it needs access keys, a credential_process or a current SSO login", profile)
	}
	if file := os.Getenv("AWS_SHARED_CREDENTIALS_FILE"); file != "" && errors.Is(err, fs.ErrPermission) {
		return value, fmt.Errorf("cannot get S3 credentials: %v", err)
	}
	return value, nil
}

// statusRecorder keeps the status of the last response, which the errors of the client's providers lack.
type statusRecorder struct {
	next   http.RoundTripper
	status int
}

func (s *statusRecorder) RoundTrip(request *http.Request) (*http.Response, error) {
	s.status = 0
	response, err := s.next.RoundTrip(request)
	if err == nil {
		s.status = response.StatusCode
	}
	return response, err
}

// fromRole asks a service for credentials. An error has the given class, unless the reply implies another.
func fromRole(source string, class errorClass, role *credentials.IAM) (credentials.Value, error) {
	last := &statusRecorder{next: role.Client.Transport}
	role.Client.Transport = last
	value, err := role.RetrieveWithCredContext(nil)
	reply, fromSTS := errors.AsType[credentials.ErrorResponse](err)
	switch {
	case temporaryStatus(last.status), temporaryCode(reply.STSError.Code):
		class = temporary
	case last.status >= http.StatusBadRequest, errors.As(err, new(*fs.PathError)):
		class = permanent
	}
	if fromSTS {
		err = errors.New(reply.STSError.Code) // the message may quote the token
	} else if failed, ok := errors.AsType[*url.Error](err); ok {
		err = networkCause(failed)
	} else if err == nil && (value.AccessKeyID == "" || value.SecretAccessKey == "") {
		err = errors.New("the reply has no keys")
	}
	if err != nil {
		return value, classifiedError{fmt.Errorf("cannot get S3 credentials from %s: %v", source, err), class}
	}
	return value, nil
}

var signature = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`Signature=\w+`) })

// redact removes the credentials from a text, because a server or a proxy may quote the request.
func (c *credentialChain) redact(text string) string {
	if value := c.current.Load(); value != nil {
		for _, secret := range []string{value.SessionToken, value.SecretAccessKey, value.AccessKeyID} {
			if secret != "" {
				text = strings.NewReplacer(secret, "(redacted)", url.QueryEscape(secret), "(redacted)").Replace(text)
			}
		}
	}
	return signature().ReplaceAllString(text, "Signature=(redacted)")
}
