// Package agekey parses the public keys to which an archive is encrypted. It is separate from the archive's format, so
// that package config can validate them.
package agekey
