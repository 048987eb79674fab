// Package format defines the objects of an archive: their names, their encoding and the manifests.
// docs/internals/archive.md describes the format. Everything that this package parses is untrusted.
package format
