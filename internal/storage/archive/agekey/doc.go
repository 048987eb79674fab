// Package agekey parses the public keys to which an archive is encrypted. It is separate from the archive's format, so
// that package config can validate them.
//
// It accepts age's X25519 and post-quantum keys, but not both in one list, because age cannot encrypt to such a list.
// Private keys, SSH keys and plugins are refused.
package agekey
