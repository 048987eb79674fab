package cluster

import (
	"errors"
	"strconv"
)

// Error texts of the admin calls, as Redis has them.
const (
	errForgetSelf      = Error("ERR I tried hard but I can't forget myself...")
	errForgetPrimary   = Error("ERR Can't forget my master!")
	errReplicateSelf   = Error("ERR Can't replicate myself")
	errReplicateChain  = Error("ERR I can only replicate a master, not a replica.")
	errReplicateData   = Error("ERR To set a master the node must be empty and without assigned slots.")
	errSetSlotReplica  = Error("ERR Please use SETSLOT only with masters.")
	errAddSlotsReplica = Error("ERR Please use ADDSLOTS only with masters.")
	errTargetReplica   = Error("ERR Target node is not a master")
	errFlushSlotsData  = Error("ERR DB must be empty to perform CLUSTER FLUSHSLOTS.")
	errEpochOthers     = Error("ERR The user can assign a config epoch only when the node does not know any other node.")
	errEpochSet        = Error("ERR Node config epoch is already non-zero")
	errResetData       = Error("ERR CLUSTER RESET can't be called with master nodes containing keys")
	errMoveReplica     = Error("ERR Slot migration can only be used on primary nodes.")
	errMoveUnknown     = Error("ERR Unknown node name")
	errMoveSelf        = Error("ERR Target node can not be this node")
	errMoveComes       = Error("ERR Slot import in progress. Please cancel it first.")
	errMoveGoes        = Error("ERR Slot export in progress. Please cancel it first.")
	errMoveNotMine     = Error("ERR Slots are not served by this node.")
	errMoveMigrating   = Error("ERR Slots are being manually migrated. Please cancel them first.")
	errMoveImporting   = Error("ERR Slots are being manually imported. Please cancel them first.")
	errFailoverPrimary = Error("ERR You should send CLUSTER FAILOVER to a replica")
	errFailoverUnknown = Error("ERR I'm a replica but my master is unknown to me")
	errFailoverDown    = Error("ERR Master is down or failed, please use CLUSTER FAILOVER FORCE")
)

// ErrSlotDoomed is returned while keys are deleted that a slot had here before it went to another node.
const ErrSlotDoomed = Error("ERR Keys that this hash slot had here before are just being deleted")

// ErrOwnerUnconfirmed is returned by SetSlotNode until the target's claim, which needs a majority, is final.
const ErrOwnerUnconfirmed = Error("ERR That node is not known to own the slot, and SETSLOT NODE can only confirm " +
	"an owner in this cluster. Send CLUSTER SETSLOT MIGRATING to the present owner first")

// ErrTargetAsync refuses a migration from a synchronous shard until the target has an in-sync set too.
const ErrTargetAsync = Error("ERR The source replicates synchronously, but the target does not yet. " +
	"Set cluster-durability sync on the target, and check its INFO replication")

// ErrMoveBusy is returned while other slots change hands.
const ErrMoveBusy = Error("ERR Other slots are just changing their owner")

// IsTemporary reports whether an error of a slot's migration usually ends by itself within moments.
func IsTemporary(err error) bool {
	return errors.Is(err, ErrSlotDoomed) || errors.Is(err, ErrOwnerUnconfirmed) || errors.Is(err, ErrTargetAsync) ||
		errors.Is(err, ErrMoveBusy)
}

func unknownNode(id string) Error     { return Error("ERR Unknown node " + id) }
func dontKnowNode(id string) Error    { return Error("ERR I don't know about node " + id) }
func slotError(s int, t string) Error { return Error("ERR Slot " + strconv.Itoa(s) + " " + t) }
