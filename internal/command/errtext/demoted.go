package errtext

// Demoted is the reply to a command that was in progress when the node became a replica.
const Demoted = "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)"

// Unconfirmed is the reply to PSYNC from a new primary of a synchronous shard, usually for some milliseconds.
const Unconfirmed = "NOMASTERLINK Can't SYNC before a majority of the voters has confirmed this node as a master"
