// Package certgen creates a throwaway certificate authority and certificates signed
// by it, for tests and local clusters. The authority's key is never written to disk.
//
// WriteFiles covers the common case. NewCA and CA.Issue give more control.
package certgen
