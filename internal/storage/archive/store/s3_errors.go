package store

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"

	"clusternode/internal/encoding/safetext"
)

// explain turns an error of the client into one line without credentials. It wraps nothing, so that a missing token
// file, for example, does not pass for a missing object.
func (b *bucket) explain(err error) error {
	if missing, ok := errors.AsType[missingError](err); ok {
		return missing
	}
	if errors.Is(err, errChanged) {
		return errChanged
	}
	// AWS needs about 500 characters to name a role, an action, a KMS key and a policy.
	return fmt.Errorf("%.700s", safetext.Line(b.describe(err)))
}

func (b *bucket) describe(err error) string {
	host := b.client.EndpointURL().Host
	if errors.Is(err, errStalled) {
		return fmt.Sprintf("the store at %s does not respond: %v", host, errStalled)
	}
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return fmt.Sprintf("cannot reach the store at %s: %s", host, b.chain.redact(networkCause(failed).Error()))
	}
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(*net.OpError)) {
		return fmt.Sprintf("the connection to the store at %s was lost during a reply", host)
	}
	reply, ok := errors.AsType[minio.ErrorResponse](err)
	if !ok {
		return b.chain.redact(err.Error())
	}
	answer := b.chain.redact(strings.TrimSuffix(reply.Code+": "+reply.Message, ": "))
	switch reply.Code {
	case minio.NoSuchBucket:
		return fmt.Sprintf("the bucket %s does not exist; create it first", b.name)
	case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken":
		b.chain.refused.Store(true)
		return fmt.Sprintf("the store refused the credentials (%s)", answer)
	case minio.AccessDenied:
		return fmt.Sprintf("the store denied access to the bucket %s (%s); check the credentials and their permissions", b.name, answer)
	case "RequestTimeTooSkewed":
		return "the store refused the request because its clock and this machine's differ (RequestTimeTooSkewed)"
	}
	if reply.StatusCode == http.StatusInsufficientStorage || strings.Contains(reply.Code, "Quota") {
		return fmt.Sprintf("the store is full (%s)", answer)
	}
	return "the store answered " + answer
}

// networkCause leaves out the URL and the local port, which differ from one request to the next.
func networkCause(err *url.Error) error {
	if failed, ok := errors.AsType[*net.DNSError](err); ok {
		return fmt.Errorf("the name %s does not resolve", failed.Name)
	}
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		return failed.Err
	}
	if strings.Contains(err.Err.Error(), "Connection closed") {
		return errors.New("the connection was closed")
	}
	return err.Err
}
