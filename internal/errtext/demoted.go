package errtext

// Demoted is the reply to a command that was in progress when the node became a replica.
const Demoted = "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)"
