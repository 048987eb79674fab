package netx

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
)

// HandshakeError is a failed TLS handshake.
type HandshakeError struct {
	// Reason is one of a few fixed texts, so it can be the key of a rate limit.
	Reason string
	Err    error
}

func (e *HandshakeError) Error() string { return e.Reason + " (" + e.Err.Error() + ")" }
func (e *HandshakeError) Unwrap() error { return e.Err }

// Closed reports that one side just closed the connection, as a TCP health check does.
func (e *HandshakeError) Closed() bool { return e.Reason == reasonClosed }

const reasonClosed = "the connection was closed during the TLS handshake"

func explain(err error) error { return &HandshakeError{Reason: reason(err), Err: err} }

func reason(err error) string {
	var (
		header    tls.RecordHeaderError
		invalid   x509.CertificateInvalidError
		authority x509.UnknownAuthorityError
		op        *net.OpError
	)
	switch {
	case errors.As(err, &header):
		return "the peer does not use TLS on this connection"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "the peer's certificate has expired or is not valid yet"
	case errors.As(err, &authority) && authority.Cert != nil && strings.Contains(err.Error(), x509.ErrUnsupportedAlgorithm.Error()) && signedWithPSS(authority.Cert):
		return "the peer's certificate has RSA-PSS parameters that this node's certificates do not use; sign it with rsa_pss_saltlen:digest"
	case errors.As(err, &authority):
		return "the peer's certificate is not signed by a CA in tls-ca-cert-file or tls-ca-cert-dir"
	case errors.As(err, &op) && op.Op == "remote error":
		return "the peer rejected this node's certificate or TLS settings"
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded), errors.Is(err, errEvicted):
		return "the TLS handshake timed out"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, net.ErrClosed),
		errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE), errors.Is(err, context.Canceled):
		return reasonClosed
	case strings.Contains(err.Error(), "didn't provide a certificate"): // crypto/tls has no type for it
		return "the peer sent no certificate, which tls-auth-clients requires"
	}
	return "the TLS handshake failed"
}
