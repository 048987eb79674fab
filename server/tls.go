package server

import (
	"crypto/tls"
	"sync/atomic"

	"clusternode/internal/netx"
)

// tlsState is the node's TLS configuration.
type tlsState struct {
	current atomic.Pointer[netx.TLS] // nil until a directive turns TLS on
}

// tlsServerConfig is the configuration for accepting a client, or nil if TLS is not
// configured. Certificates are reloaded, so call it for each connection.
func (s *Server) tlsServerConfig() *tls.Config { return s.currentTLS().Server }

// tlsPeerConfig is like tlsServerConfig, but always requires a certificate, as the cluster bus does.
func (s *Server) tlsPeerConfig() *tls.Config { return s.currentTLS().Peer }

// tlsClientConfig is like tlsServerConfig, for connecting to another node.
func (s *Server) tlsClientConfig() *tls.Config { return s.currentTLS().Client }

func (s *Server) currentTLS() netx.TLS {
	if t := s.tls.current.Load(); t != nil {
		return *t
	}
	return netx.TLS{}
}
