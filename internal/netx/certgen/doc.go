// Package certgen creates a certificate authority and certificates signed by it, for
// `clusternode init`, local clusters and tests.
//
// WriteFiles covers the throwaway case: one certificate that serves as both a server and a
// client certificate for the loopback addresses, without the authority's key. NewCA and
// CA.Issue give control over names and expiration. CA.KeyPEM and LoadCA keep an authority
// for later. All new keys are ECDSA P-256.
package certgen
