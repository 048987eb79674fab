package config

import "time"

// archiveTable: continuous backup.
var archiveTable = []row{
	optional("archive-url").checked(checkArchiveURL).shared().
		extension("Turns on continuous backup to `s3://bucket/prefix` or `file:///directory`. A `file://` URL is protected."),
	optional("archive-endpoint").checked(checkArchiveEndpoint).flag(protected).shared().
		extension("The S3-compatible server of the archive, as `https://host[:port]` or `http://host[:port]`."),
	optional("archive-region").checked(checkArchiveRegion).shared().
		extension("The region of the archive's bucket."),
	duration("archive-retention", 7*day, time.Second, maxDuration).shared().
		extension("How long a point in time can be restored from the archive."),
	duration("archive-base-interval", day, time.Second, maxDuration).shared().
		extension("The time between a shard's base snapshots in the archive."),
	duration("archive-max-delay", time.Second, 100*time.Millisecond, time.Minute).shared().
		extension("How long a write may wait before its upload to the archive begins."),
	special("archive-encryption-key", recipientsCodec{textCodec{optional: true}}, Value{}).flag(manyWords).shared().
		extension("Encrypts the archive to these age public keys. Any one of their private keys can restore it."),
	memory("archive-spool-limit", 1<<30, mib, maxInt64).shared().
		extension("The disk space for writes that wait for their upload. Beyond it, the archive has a gap."),
}
