package store

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

const (
	// rereadAfter is how long credentials without an expiration are used before their source is read again.
	rereadAfter = time.Minute
	// metadataTimeout limits a request to the metadata service of a container or an instance.
	metadataTimeout = 2 * time.Second
)

var errNoCredentials = errors.New("no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a profile or a role")

// credentialChain finds credentials in the order of the AWS SDK for Go. Unlike the client's own chain, it reports
// the failure of a configured source and never falls back to anonymous requests.
type credentialChain struct {
	region    string
	transport *transport

	current   atomic.Pointer[credentials.Value]
	refused   atomic.Bool // the store has refused the current credentials
	refreshAt time.Time   // guarded by the client
}

func (c *credentialChain) IsExpired() bool { return c.refused.Load() || time.Now().After(c.refreshAt) }

func (c *credentialChain) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return c.Retrieve()
}

func (c *credentialChain) Retrieve() (credentials.Value, error) {
	value, err := c.find()
	if err != nil {
		// The refresh is early, so an outage of the source need not interrupt uploads.
		old := c.current.Load()
		if old == nil || c.refused.Load() || time.Until(old.Expiration) < rereadAfter {
			return credentials.Value{}, err
		}
		value = *old
	}
	c.current.Store(&value)
	c.refused.Store(false)
	c.refreshAt = time.Now().Add(rereadAfter)
	if !value.Expiration.IsZero() {
		c.refreshAt = time.Now().Add(time.Until(value.Expiration) / 2)
	}
	return value, nil
}

func (c *credentialChain) find() (credentials.Value, error) {
	value, _ := new(credentials.EnvAWS).RetrieveWithCredContext(nil)
	if value.AccessKeyID != "" && value.SecretAccessKey != "" {
		return value, nil
	} else if value.AccessKeyID != "" || value.SecretAccessKey != "" {
		return value, errors.New("incomplete S3 credentials: set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	remote := &http.Client{Transport: c.transport, Timeout: c.transport.patience}
	if os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "" {
		return fromRole("the web identity", &credentials.IAM{Client: remote, Endpoint: configuredEndpoint("STS"), Region: c.region})
	}
	if value, err := fromProfile(remote); err != nil || value.AccessKeyID != "" {
		return value, err
	}
	local := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: metadataTimeout} // without a proxy
	if os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "" || os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "" {
		return fromRole("the container's role", &credentials.IAM{Client: local})
	}
	if strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true") {
		return value, errNoCredentials
	}
	endpoint := strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	value, err := fromRole("the instance's role", &credentials.IAM{Client: local, Endpoint: endpoint})
	if err != nil {
		err = fmt.Errorf("%w (%v)", errNoCredentials, err)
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

func fromRole(source string, role *credentials.IAM) (credentials.Value, error) {
	value, err := role.RetrieveWithCredContext(nil)
	if reply, ok := errors.AsType[credentials.ErrorResponse](err); ok {
		err = errors.New(reply.STSError.Code) // the message may quote the token
	} else if failed, ok := errors.AsType[*url.Error](err); ok {
		err = networkCause(failed)
	} else if err == nil && (value.AccessKeyID == "" || value.SecretAccessKey == "") {
		err = errors.New("the reply has no keys")
	}
	if err != nil {
		return value, fmt.Errorf("cannot get S3 credentials from %s: %v", source, err)
	}
	return value, nil
}

// redact removes the credentials from a text, because a server or a proxy may quote the request.
func (c *credentialChain) redact(text string) string {
	if value := c.current.Load(); value != nil {
		for _, secret := range []string{value.SessionToken, value.SecretAccessKey, value.AccessKeyID} {
			if secret != "" {
				text = strings.ReplaceAll(text, secret, "(redacted)")
			}
		}
	}
	return text
}
