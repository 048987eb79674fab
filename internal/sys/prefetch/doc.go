// Package prefetch asks the processor for memory that will be read soon.
//
// A load that misses the caches keeps the processor from finishing what comes behind it, so
// only a few of them overlap. A prefetch is done at once, whatever it finds: who has sixteen
// keys to look up asks for the memory of all, and waits once. keyspace and object use it for
// pipelines. Go has no way to say this, so there are a few lines of assembly; on processors
// other than amd64 and arm64 nothing happens.
package prefetch
