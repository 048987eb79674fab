package errtext

// LostWrites begins the errors of a primary outside a cluster that has lost writes in a crash. It follows the code.
const LostWrites = "This master has lost writes in a crash"

// ReplicaIsAhead is the reply to PSYNC from a replica that has such writes. All replicas retry after NOMASTERLINK.
const ReplicaIsAhead = "NOMASTERLINK " + LostWrites + ", and this replica has them. " + DecideLostWrites

// DecideLostWrites is the remedy.
const DecideLostWrites = "Unless a sentinel promotes the replica, run REPLICAOF NO ONE on the node whose data you " +
	"want to keep"
