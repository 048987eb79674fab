package store

import (
	"crypto/tls"
	"encoding/xml"
	"errors"
	"io"
	"net"
	"net/http"

	"github.com/minio/minio-go/v7"
)

// errorClass says whether a retry can help.
type errorClass int

const (
	permanent errorClass = iota
	doubtful             // probably a mistake in the configuration, so even a tool retries only briefly
	temporary
)

// classifiedError is an error whose origin knows its class.
type classifiedError struct {
	error
	class errorClass
}

func (b *bucket) classify(err error) errorClass {
	if known, ok := errors.AsType[classifiedError](err); ok {
		return known.class
	}
	if reply, ok := errors.AsType[minio.ErrorResponse](err); ok {
		return classifyReply(reply)
	}
	syntax, malformed := errors.AsType[*xml.SyntaxError](err)
	truncated := errors.Is(err, io.ErrUnexpectedEOF) || malformed && syntax.Msg == "unexpected EOF"
	broken := truncated || errors.Is(err, errStalled) || errors.As(err, new(net.Error))
	switch {
	case errors.As(err, new(*tls.CertificateVerificationError)), errors.Is(err, http.ErrSchemeMismatch):
		return permanent
	case broken && b.transport.answered.Load():
		return temporary
	case broken, malformed, errors.Is(err, io.EOF):
		return doubtful
	}
	return permanent
}

func classifyReply(reply minio.ErrorResponse) errorClass {
	switch {
	case temporaryCode(reply.Code), temporaryStatus(reply.StatusCode):
		return temporary
	case reply.Code == "200 OK": // The reply to the completion of a multipart upload ended before its result.
		return temporary
	case reply.Code == "ExpiredToken", reply.Code == "BadDigest":
		return doubtful
	case reply.Code == minio.AuthorizationHeaderMalformed, reply.Code == minio.InvalidRegion, reply.Code == minio.AccessDenied:
		if reply.Region != "" { // The client may have just learned the bucket's region.
			return doubtful
		}
	}
	return permanent
}

// temporaryCode covers the errors of S3 and STS that can come with the status 200 or 4xx.
func temporaryCode(code string) bool {
	switch code {
	case "InternalError", "ServiceUnavailable", "SlowDown", "SlowDownRead", "SlowDownWrite", "RequestTimeout", "RequestError",
		"IncompleteBody", "OperationAborted", "Throttling", "ThrottlingException", "KMS.ThrottlingException",
		"RequestLimitExceeded", "RequestThrottled", "IDPCommunicationError":
		return true
	}
	return false
}

func temporaryStatus(status int) bool {
	const clientClosedRequest = 499 // of nginx
	switch status {
	case http.StatusRequestTimeout, http.StatusTooManyRequests, clientClosedRequest:
		return true
	case http.StatusNotImplemented, http.StatusHTTPVersionNotSupported, http.StatusInsufficientStorage:
		return false
	}
	return status >= http.StatusInternalServerError
}
