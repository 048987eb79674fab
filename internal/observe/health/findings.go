package health

import (
	"cmp"
	"fmt"
	"strings"
)

// Finding is an unhealthy state of one node.
type Finding struct {
	Kind    Kind
	Warning bool
	Text    string // the effect, the cause and the remedy
	Command string // the Redis command for this node that Text ends with, or ""
}

const (
	// A replica acknowledges once a second. The limit in bytes is the default soft limit of its output buffer.
	maxSilentSeconds = 10
	maxBehindBytes   = 64 << 20

	nearLimitPercent = 90
)

type findings []Finding

func (l *findings) add(kind Kind, command, format string, args ...any) {
	*l = append(*l, Finding{kind, kind.State().Warning, fmt.Sprintf(format, args...), command})
}

// Findings judges the facts. Each kind occurs at most once.
func (f *Facts) Findings() []Finding {
	var l findings
	f.Directory.judge(&l)
	f.judgeService(&l)
	f.judgeLimits(&l)
	f.judgeDisk(&l)
	if f.RefusedReplica != "" {
		l.add(LacksType, "", "refuses to synchronize because %s. Upgrade that replica, or delete the keys of that type.", f.RefusedReplica)
	}
	if f.Replica {
		f.judgeReplica(&l)
	} else if !f.Witness && !f.Spare {
		f.judgePrimary(&l)
	}
	f.judgeCluster(&l)
	f.judgeVerification(&l)
	f.FullSync.judge(&l)
	judgeCompression(&l, f.Compression)
	f.Expiration.judge(&l)
	f.Archive.judge(&l)
	f.Retained.judge(&l)
	f.Search.judge(&l)
	f.Certificate.judge(&l)
	f.Autopilot.judge(&l)
	f.Tenants.judge(&l, f.MaxMemory)
	f.Standby.judge(&l, &f.Shared)
	f.Shared.judge(&l)
	f.Shared.adaptCommands(l)
	if f.Layout != nil {
		l = append(l, f.Layout.Findings()...)
		l = append(l, f.Layout.RegionFindings()...)
	}
	return append(l, f.Autopilot.Findings()...)
}

func (f *Facts) judgeService(l *findings) {
	if f.Stall != "" {
		l.add(Stalled, "", "cannot execute commands: %s. Keep its log, and restart it unless the log shows a command that is still working.", f.Stall)
	}
	switch {
	case f.Loading && !(f.Replica && f.Link.Syncing):
		l.add(Loading, "INFO persistence", "is loading its data and replies LOADING. Wait for it. To see the progress, run:")
	case f.ReplicaAhead != "":
		f.judgeLostWrites(l)
	case f.Recovering && f.Rival != "":
		l.add(Recovering, "", "has restarted, and cannot tell whether its data or that of replica %s is newer. To keep the replica's data, "+
			"run CLUSTER FAILOVER TAKEOVER on the replica. To keep this node's data, stop the replica, move its RDB file and its AOF directory away, "+
			"and start it again.", f.Rival)
	case f.Recovering && f.WaitsFor == "" && f.RecoveryWaitsFor != "":
		l.add(Recovering, "", "has restarted, and is waiting for %s.", f.RecoveryWaitsFor)
	case f.Recovering && f.WaitsFor == "":
		l.add(Recovering, "", "has restarted, and does not serve until it knows that no other node of its shard has newer data. If this lasts, "+
			"its log names the node that it waits for, and the remedy.")
	}
	if f.FunctionBusy {
		l.add(ScriptBusy, "FUNCTION KILL", "replies BUSY because a function has exceeded busy-reply-threshold. A function that has written must finish, "+
			"or be ended with SHUTDOWN NOSAVE. To stop any other, run:")
	} else if f.ScriptBusy {
		l.add(ScriptBusy, "SCRIPT KILL", "replies BUSY because a script has exceeded busy-reply-threshold. A script that has written must finish, "+
			"or be ended with SHUTDOWN NOSAVE. Stop any other with FUNCTION KILL or:")
	}
	switch {
	case f.ShuttingDown:
		l.add(ShuttingDown, "SHUTDOWN ABORT", "is shutting down, and holds writes until its replicas have caught up. To cancel that, run:")
	case f.Paused:
		l.add(Paused, "CLIENT UNPAUSE", "holds writes because of CLIENT PAUSE. Unless it protects a failover or the source of a cutover, end the pause:")
	}
}

func (f *Facts) judgeLostWrites(l *findings) {
	choice := "Unless a sentinel promotes that replica, choose"
	if f.Superseded {
		choice = "This node has accepted other writes since, so no sentinel decides by itself. Choose"
	}
	l.add(Recovering, "REPLICAOF NO ONE", "refuses writes, because it has lost writes in a crash that replica %s has. "+
		"%s the node whose data you want to keep, and run on it:", f.ReplicaAhead, choice)
}

func (f *Facts) judgeLimits(l *findings) {
	if f.Starved {
		l.add(CPUStarved, "", "gets too little CPU time to run its cluster timers on time. It takes up to three node "+
			"timeouts to detect a failure, and may lose its lease. Raise its CPU limit, or move load off its host.")
	}
	if f.MaxClients > 0 && f.Clients >= f.MaxClients {
		l.add(MaxClients, "CONFIG SET maxclients NUMBER", "refuses connections because it has reached maxclients. Close some clients, and look for a leak with CLIENT LIST. To raise the limit, run this (redis-cli needs a free connection):")
	}
	if f.MaxMemory <= 0 || f.CanEvict || f.CanCompress {
		return
	}
	const remedy = "Delete keys, add a shard, or raise the limit:"
	const raise = "CONFIG SET maxmemory BYTES"
	switch {
	case f.Memory > f.MaxMemory && f.Replica:
		l.add(OutOfMemory, raise, "is over its maxmemory of %d bytes and has nothing to evict, so it would refuse writes after a failover. "+remedy, f.MaxMemory)
	case f.Memory > f.MaxMemory:
		l.add(OutOfMemory, raise, "refuses writes with OOM: it is over its maxmemory of %d bytes and has nothing to evict. "+remedy, f.MaxMemory)
	case NearLimit(f.Memory, f.MaxMemory) && !f.Replica:
		l.add(MemoryNearLimit, raise, "uses over %d%% of its maxmemory of %d bytes, and will refuse writes at the limit. "+remedy, nearLimitPercent, f.MaxMemory)
	}
}

func (f *Facts) judgeDisk(l *findings) {
	const remedy = "Fix the cause that its log names, such as a full disk, then run:"
	if f.RDBFailed {
		l.add(RDBSaveFailed, "BGSAVE", "could not save its RDB file. With save rules and stop-writes-on-bgsave-error, it refuses writes with MISCONF. "+remedy)
	}
	if f.WriteLogFailed {
		l.add(WriteLogStopped, "", "cannot write its write log, so a crash would lose its latest writes. "+
			"Fix the cause that its log names, such as a full or slow disk. It tries again within ten minutes.")
	}
	if f.AOFError != "" {
		failover := ""
		if !f.Replica && f.Voters > 0 && len(f.Followers) > 0 {
			failover = "To restore writes to its shard now, run 'clusternode cluster failover' with a replica whose disk works. "
		}
		l.add(AOFWriteFailed, "", "cannot write its AOF (%s), and refuses writes with MISCONF. %sFree or repair its disk. It then recovers by itself.", f.AOFError, failover)
	}
	if f.AOFRewriteFailed {
		l.add(AOFRewriteFailed, "BGREWRITEAOF", "could not rewrite its AOF. "+remedy)
	}
	if f.AOFBehind {
		l.add(AOFBehind, "INFO persistence", "holds writes until its AOF has caught up or has been rewritten. If this lasts, its disk is too slow or hangs. To see the progress, run:")
	}
	if f.DiskHangs {
		l.add(DiskHung, "", "has a disk that does not complete a write or an fsync. It may be unable to save, to vote or to be elected. "+
			"A primary steps down if a replica can take over. Repair the disk or replace the node.")
	}
	if f.NodesConfError != "" {
		l.add(NodesConfFailed, "CLUSTER SAVECONFIG", "cannot save its cluster configuration (%s). It may neither vote nor be elected, and after a restart it refuses writes. "+
			"Free or repair its disk, then run:", f.NodesConfError)
	}
}

func (f *Facts) judgePrimary(l *findings) {
	switch {
	case f.TooFewReplicas && f.MinReplicas >= RefusalBase:
		*l = append(*l, CutOver)
	case f.TooFewReplicas:
		l.add(TooFewReplicas, fmt.Sprint("CONFIG SET min-replicas-to-write ", f.GoodReplicas), "refuses writes with NOREPLICAS: fewer replicas than min-replicas-to-write are connected and current. "+
			"Restore its replicas. To accept writes with those that are left, run:")
	}
	switch {
	case f.WaitsFor != "":
		l.add(Durability, "", "has synchronous replication, which is waiting for %s.", f.WaitsFor)
	case f.Synchronous && f.InSyncReplicas == 0 && !f.Slotless:
		l.add(SingleCopy, "", "has no in-sync replica. Its acknowledged writes have one copy, and it cannot fail over. Restart its replica, or add one.")
	}
	var late []string
	for _, r := range f.Followers {
		if r.Standby {
			continue
		}
		if r.SilentSeconds >= maxSilentSeconds {
			late = append(late, fmt.Sprintf("%s has acknowledged nothing for %d seconds or more", r.Address, maxSilentSeconds))
		} else if r.BehindBytes > maxBehindBytes {
			late = append(late, fmt.Sprintf("%s is over %d MiB behind", r.Address, maxBehindBytes>>20))
		}
	}
	if len(late) > 0 {
		risk := "has writes that a failover could lose"
		if f.Synchronous { // Only a replica with all acknowledged writes is elected.
			risk = "has a replica that lags"
		}
		l.add(Lagging, "INFO replication",
			"%s: %s. Check the replica's CPU, disk and network, or reduce the write rate. "+
				"To follow the lag, run:", risk, strings.Join(late, ", and "))
	}
}

func (f *Facts) judgeReplica(l *findings) {
	switch link := f.Link; {
	case link.Refusal != "":
		f.judgeRefusal(l)
	case link.Ahead:
		l.add(KeepsData, "REPLICAOF NO ONE", "keeps its data and does not synchronize, because %s. Unless a sentinel "+
			"promotes this replica, choose the node whose data you want to keep, and run on it:", link.Failure)
	case link.NoRoom && link.NoMemory:
		l.add(NoRoom, "", "keeps its data and does not synchronize, because %s. %s. It tries again within a minute.",
			link.Failure, NoMemoryAdvice)
	case link.NoRoom:
		l.add(NoRoom, "", "keeps its data and does not synchronize, because %s. "+
			"Free, enlarge or repair its disk, which needs room for the snapshot beside the old files. "+
			"It tries again within a minute.", link.Failure)
	case link.Diverged == EditedFile:
		l.add(Diverged, "", "has loaded a file that does not match its checksums. A full resynchronization replaces that data when the primary is reachable.")
	case link.NotRetained != "":
		l.add(Diverged, "CLIENT KILL TYPE master", "could not apply %q from its primary, and will not be promoted "+
			"automatically. It does not resynchronize by itself, because it cannot retain its data: %s. "+
			"To start a full resynchronization without retaining it, run:", link.Diverged, link.NotRetained)
	case link.ResyncsItself:
		l.add(Diverged, "CLIENT KILL TYPE master", "could not apply %q from its primary, and will not be promoted "+
			"automatically until it has retained its data and resynchronized. It does that by itself while its "+
			"primary is serving, with a backoff of up to an hour. If this recurs, remove the cause in its log. "+
			"To start a full resynchronization now, without retaining its data, run:", link.Diverged)
	case link.Diverged != "":
		l.add(Diverged, "CLIENT KILL TYPE master", "could not apply %q from its primary, and will not be promoted automatically. "+
			"Remove the cause that its log names. Then start a full resynchronization:", link.Diverged)
	case link.Up && f.Synchronous && !f.InSync && !f.Standby.Is:
		l.add(NotInSync, "", "is not in the in-sync set of its shard, so it cannot be elected. It joins when it has caught up. If this lasts, check its CPU, disk and network.")
	case link.QueueFull:
		l.add(QueueFull, "SLOWLOG GET", "has a full queue of writes to apply, so all writes to its shard wait. Check its CPU, and find the slow commands with:")
	case link.Up:
	case link.Syncing:
		l.add(Syncing, "INFO replication", "is synchronizing with its primary, and cannot safely replace it until that is done. To see the progress, run:")
	case !f.Loading:
		remedy, command := link.remedy()
		l.add(LinkDown, command, "is not connected to its primary, so a failover would lose writes or not happen. Cause: %s. %s",
			strings.TrimRight(cmp.Or(link.Failure, "see its log"), ".? "), remedy)
	}
	if f.Standby.Is { // it is never elected
		return
	}
	if f.AwaitsPrimary {
		l.add(AwaitsPrimary, "", "is not elected, because it has not been connected to its primary since it started or was demoted, and may lack "+
			"any number of writes. Start the primary. If that is permanently lost, "+
			"promote this replica, which has the newest data that is reachable. "+
			"'clusternode cluster check' prints the command in its advice for the primary.")
	}
	switch {
	case f.NoFailover:
		l.add(NoFailover, "CONFIG SET cluster-replica-no-failover no", "will not be promoted automatically, because cluster-replica-no-failover is set. To change that, run:")
	case f.Voters != 1 && f.Voters != 2:
	case f.FixedVoters:
		l.add(NoFailover, "", "cannot be promoted automatically, because an election needs three voters. Add a node or a witness.")
	default:
		l.add(NoFailover, "", "cannot be promoted automatically, because an election needs three primaries with slots, or fixed voters. "+
			"With three nodes, of which one may be a witness, use cluster-voters 3 or CLUSTER VOTERS SET 3. Otherwise add shards, "+
			"or be ready to run CLUSTER FAILOVER TAKEOVER on a replica when its primary fails.")
	}
}

func (l Link) remedy() (text, command string) {
	cause := strings.ToLower(l.Failure)
	switch {
	case strings.Contains(cause, "noperm"):
		return "On the primary, give the user in masteruser the permissions +psync, +replconf and +ping.", ""
	case strings.Contains(cause, "wrongpass"), strings.Contains(cause, "noauth"), strings.Contains(cause, "auth to master"):
		return "Set masteruser and masterauth to what the primary accepts, or to \"\" if it has no password:", "CONFIG SET masterauth PASSWORD"
	case cause == "":
		return "Check masteruser, masterauth, tls-replication, and that it can reach the primary's client port.", ""
	}
	return "It retries by itself when the cause is gone.", ""
}

func (f *Facts) judgeCluster(l *findings) {
	if f.RefusesOwnMasterauth && !f.Witness && (!f.Replica || f.Link.Up) {
		l.add(Credentials, "CONFIG SET masterauth PASSWORD", "has a masteruser and masterauth that its own users do not accept. "+
			"If the other nodes have the same users, it cannot replicate after the next failover or reconnection. To correct that, run:")
	}
	if f.Down != "" && f.Directory == (Directory{}) && !f.Recovering && !f.Loading {
		l.add(ClusterDown, "CLUSTER NODES", "replies CLUSTERDOWN because %s. Check its cluster bus connections, and that all nodes have the same cluster-secret. "+
			"To see which nodes it reaches, run:", f.Down)
	}
	if f.Uncovered > 0 {
		l.add(Uncovered, "", "knows no working primary for %d of the slots. Commands that need them fail. "+
			"Restart the nodes of that shard, or follow the advice of 'clusternode cluster check'.", f.Uncovered)
	}
	if f.OtherPinning != "" {
		l.add(PinningDiffers, "", "has another cluster-pinned-from than node %s, "+
			"so they disagree on the slots of keys. Restart the node whose value is wrong or missing.", f.OtherPinning)
	}
	if f.ProxyUnreachable != "" {
		l.add(ProxyLinkDown, "", "cannot connect its proxy to %s. Check that node's maxclients, protected-mode and TLS settings, and the firewall for its client port.", f.ProxyUnreachable)
	}
	if f.Unlinked > 0 {
		l.add(BusLinkDown, "CLUSTER NODES", "gets no reply from %d of the nodes on the cluster bus. "+
			"Check that they run, and the firewall and cluster-secret. To see which they are, run:", f.Unlinked)
	}
	switch {
	case f.MovingKeys:
		l.add(Resharding, "", "is moving keys to another node. Wait for the migration to end.")
	case f.OpenSlots > 0:
		l.add(OpenSlots, "", "has slots that are migrating or importing. If no migration is running, repair them with clusternode cluster fix.")
	}
}

// NoMemoryAdvice is for a replica whose memory is too small for the data of its primary.
const NoMemoryAdvice = "Give it more memory, reduce the data of its shard, or set value-compression yes on all " +
	"nodes of the shard"
