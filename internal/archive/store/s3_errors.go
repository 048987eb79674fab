package store

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"

	"clusternode/internal/encoding/safetext"
)

// explain turns an error of the client into one line without credentials. It wraps only the error of ctx, so that a
// missing token file, for example, does not pass for a missing object.
func (b *bucket) explain(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(context.Cause(ctx), errStalled):
		return fmt.Errorf("the store at %s does not respond: %v", b.client.EndpointURL().Host, errStalled)
	case ctx.Err() != nil:
		return ctx.Err()
	}
	return fmt.Errorf("%.400s", safetext.Line(b.describe(err)))
}

func (b *bucket) describe(err error) string {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return fmt.Sprintf("cannot reach the store at %s: %v", b.client.EndpointURL().Host, networkCause(failed))
	}
	reply, ok := errors.AsType[minio.ErrorResponse](err)
	if !ok {
		return b.chain.redact(err.Error())
	}
	switch reply.Code {
	case minio.NoSuchBucket:
		return fmt.Sprintf("the bucket %s does not exist; create it first", b.name)
	case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken":
		b.chain.refused.Store(true)
		return fmt.Sprintf("the store refused the credentials (%s)", reply.Code)
	case minio.AccessDenied:
		return fmt.Sprintf("the store denied access to the bucket %s (AccessDenied); check the credentials and their permissions", b.name)
	case "RequestTimeTooSkewed":
		return "the store refused the request because its clock and this machine's differ (RequestTimeTooSkewed)"
	}
	if reply.StatusCode == http.StatusInsufficientStorage || strings.Contains(reply.Code, "Quota") {
		return fmt.Sprintf("the store is full (%s)", reply.Code)
	}
	return "the store answered " + b.chain.redact(reply.Code+": "+reply.Message)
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
