// Package certgen creates a throwaway certificate authority and certificates signed
// by it, for tests and local clusters. The authority's key is never written to disk.
//
// WriteFiles covers the common case: one certificate that serves as both a server and a
// client certificate for the loopback addresses. NewCA and CA.Issue give control over
// names and expiration. All keys are ECDSA P-256.
package certgen
