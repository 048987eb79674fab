// Package format defines the objects of an archive: their names, their encoding and the manifests.
// docs/internals/archive.md describes the format. Everything that this package parses is untrusted.
//
// names.go puts enough into a name that a listing shows the continuity of the stream. object.go compresses, encrypts
// and checksums data. manifest.go has the JSON objects, which nodes must be able to read without a key.
package format
