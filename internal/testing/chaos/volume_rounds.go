package chaos

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/testing/testserver"
)

// Operation is what a cluster is doing when a VolumeFault occurs.
type Operation string

// The operations. The cluster has four nodes, and forms as one shard with one replica and two spares.
const (
	Resting        Operation = "rest"
	Forming        Operation = "forming"
	ManualFailover Operation = "manual failover"
	CrashFailover  Operation = "crash of a primary"
	Rotation       Operation = "failover to each replica and back"
	ScaleToTwo     Operation = "scaling to 2 shards with 1 replica"
	ScaleToOne     Operation = "scaling to 1 shard with 3 replicas"
)

// VolumeFault is something that happens to the files of a node.
type VolumeFault string

// The faults. The zero value is none.
const (
	LostDisk     VolumeFault = "lost disk"
	OldDirectory VolumeFault = "old directory"
	CloneOfOne   VolumeFault = "clone of one node"
	CloneOfAll   VolumeFault = "clone of all nodes"
	FullDisk     VolumeFault = "full disk"
)

// faultLength is how long clones run and a disk stays full. It exceeds the node timeout of a Fleet.
const faultLength = 3 * time.Second

// VolumeRound is one operation with at most one fault.
type VolumeRound struct {
	During     Operation
	Fault      VolumeFault
	After      time.Duration // from the start of the operation
	Victim     Role          // its role at the fault; "" for any
	Earlier    Role          // its role in the old directory; "" for any
	NewAddress bool          // the victim restarts as a pod does, not as a virtual machine
}

// RandomVolumeRounds returns the life of one cluster. Each round has one of the faults.
func RandomVolumeRounds(seed uint64, faults []VolumeFault) (rounds []VolumeRound) {
	r := rand.New(rand.NewPCG(seed, 0))
	scale, onlyAtRest := []Operation{ScaleToTwo, ScaleToOne}, r.IntN(3) == 0
	r.Shuffle(len(scale), func(i, j int) { scale[i], scale[j] = scale[j], scale[i] })
	for operation := Forming; len(rounds) < 6; {
		round := VolumeRound{During: operation, Fault: faults[r.IntN(len(faults))], NewAddress: r.IntN(2) == 0}
		round.After = time.Duration(r.IntN(30<<r.IntN(8))) * time.Millisecond // failovers take milliseconds, and scaling seconds
		if onlyAtRest && round.risksOnlyCopy() {
			rounds = append(rounds, VolumeRound{During: operation})
			round.During = Resting
		}
		rounds = append(rounds, round)
		if operation = []Operation{ManualFailover, CrashFailover, Rotation, scale[0], scale[0]}[r.IntN(5)]; operation == scale[0] {
			slices.Reverse(scale)
		}
	}
	return rounds
}

// risksOnlyCopy reports whether the round destroys files at a moment when a primary may have no in-sync replica.
func (r VolumeRound) risksOnlyCopy() bool {
	return r.During != Resting && (r.Fault == LostDisk || r.Fault == OldDirectory)
}

// volumeSnapshot is a copy of a node's volume, and its role at that time.
type volumeSnapshot struct {
	pod  int
	role Role
	dir  string
}

type volumeRun struct {
	*Fleet
	rand             *rand.Rand
	shards, replicas int
	snapshots        []volumeSnapshot
}

// PlayVolumeRounds runs a new synchronous cluster under writes. The first round must be Forming. After each round, the
// autopilot must reach its goal and the cluster must have every acknowledged write. seed chooses the victims.
func PlayVolumeRounds(t testserver.TB, bin testserver.Binary, seed uint64, rounds []VolumeRound) {
	t.Helper()
	args := []string{"--cluster-shards", "1", "--repl-diskless-sync-delay", "0"}
	if slices.ContainsFunc(rounds, VolumeRound.risksOnlyCopy) { // each acknowledged write then has a second copy
		args = append(args, "--cluster-min-in-sync-replicas", "1")
	}
	v := &volumeRun{Fleet: NewFleet(t, bin, args...), rand: rand.New(rand.NewPCG(seed, 1)), shards: 1, replicas: 1}
	w := v.Write()
	defer v.describeFailure()
	for _, round := range rounds {
		v.c.tell("round %+v", round)
		finish := v.begin(round.During)
		time.Sleep(round.After)
		v.inject(round)
		finish()
		v.AwaitGoal(v.shards, v.replicas, round.Fault != "")
		v.snapshotAll()
		w.AwaitWrites()
		v.c.tell("none of %d acknowledged writes is lost", w.Verify())
	}
	w.stop()
}

// describeFailure shows whether a cluster that has missed its goal still has its keys.
func (v *volumeRun) describeFailure() {
	if !v.c.t.Failed() {
		return
	}
	for _, pod := range v.running() {
		health, _, _ := strings.Cut(v.Ask(pod, "INFO", "health"), "\r\nsetting_")
		v.c.tell("pod-%d has %s of the %d lists\n%s%s", pod, v.Ask(pod, "DBSIZE"), fleetLists, v.Ask(pod, "CLUSTER", "NODES"), health)
	}
}

func (v *volumeRun) snapshotAll() {
	for _, pod := range v.running() {
		v.snapshots = append(v.snapshots, volumeSnapshot{pod, v.role(pod), v.SnapshotVolume(pod)})
	}
}

func (v *volumeRun) withRole(role Role) []int {
	pods := slices.DeleteFunc(v.running(), func(pod int) bool { return role != "" && v.role(pod) != role })
	if len(pods) == 0 {
		v.c.t.Fatalf("no node is a %s", role)
	}
	return pods
}

func (v *volumeRun) pick(role Role) int {
	pods := v.withRole(role)
	return pods[v.rand.IntN(len(pods))]
}

// begin starts an operation, and returns what remains to be done after the fault.
func (v *volumeRun) begin(operation Operation) (finish func()) {
	switch operation {
	case Forming:
		for pod := range 4 {
			v.MountVolume(pod)
			v.Start(pod)
		}
		v.snapshotAll()
	case ManualFailover:
		pod := v.pick(AsReplica)
		v.command(pod, "CLUSTER", "FAILOVER")
	case CrashFailover:
		pod, back := v.pick(AsPrimary), time.Now().Add(faultLength)
		v.Kill(pod)
		return func() {
			time.Sleep(time.Until(back))
			v.Start(pod)
		}
	case Rotation:
		// Node 2 is the primary of the next new shard. It goes last, so that it will import from its own successor.
		replicas := v.withRole(AsReplica)
		if i := slices.Index(replicas, 2); i >= 0 {
			replicas = append(slices.Delete(replicas, i, i+1), 2)
		}
		for _, pod := range slices.Concat(replicas, v.withRole(AsPrimary)) {
			v.promote(pod)
		}
	case ScaleToTwo:
		v.scale(2, 1)
	case ScaleToOne:
		v.scale(1, 3)
	}
	return func() {}
}

func (v *volumeRun) command(pod int, args ...string) {
	v.c.until(fmt.Sprint("OK for ", args), func() string {
		if reply := v.Ask(pod, args...); reply != "OK" {
			return reply
		}
		return ""
	})
	v.c.tell("pod-%d accepts %s", pod, args)
}

func (v *volumeRun) promote(pod int) {
	v.command(pod, "CLUSTER", "FAILOVER")
	v.c.until("promotion", func() string { return differs(v.Ask(pod, "INFO", "replication"), "role", "master") })
	v.AwaitGoal(v.shards, v.replicas, false)
}

func (v *volumeRun) scale(shards, replicas int) {
	v.shards, v.replicas = shards, replicas
	v.command(0, "CLUSTER", "AUTOPILOT", "SCALE", "SHARDS", strconv.Itoa(shards), "REPLICAS", strconv.Itoa(replicas))
}

// inject returns when the fault has ended.
func (v *volumeRun) inject(r VolumeRound) {
	var end func()
	switch r.Fault {
	case LostDisk:
		pod := v.pick(r.Victim)
		v.c.tell("pod-%d, a %s, loses its disk", pod, v.role(pod))
		v.restart(pod, r.NewAddress, func() { v.LoseVolume(pod) })
	case OldDirectory:
		s := v.pickSnapshot(r)
		v.c.tell("pod-%d, a %s, gets the directory that it had as a %s: %s", s.pod, v.role(s.pod), s.role, s.dir)
		v.restart(s.pod, r.NewAddress, func() { v.RestoreVolume(s.pod, s.dir) })
	case CloneOfOne:
		end = v.Clone(v.pick(r.Victim))
	case CloneOfAll:
		end = v.Clone(v.running()...)
	case FullDisk:
		end = v.FillVolume(v.pick(r.Victim))
	}
	if end != nil {
		time.Sleep(faultLength)
		end()
	}
}

// pickSnapshot returns a random snapshot, or the latest one of the role that the round asks for.
func (v *volumeRun) pickSnapshot(r VolumeRound) volumeSnapshot {
	victims := v.withRole(r.Victim)
	fitting := slices.DeleteFunc(slices.Clone(v.snapshots), func(s volumeSnapshot) bool {
		return !slices.Contains(victims, s.pod) || r.Earlier != "" && s.role != r.Earlier
	})
	if len(fitting) == 0 {
		v.c.t.Fatalf("no %s has been a %s", r.Victim, r.Earlier)
	}
	if r.Earlier != "" {
		return fitting[len(fitting)-1]
	}
	return fitting[v.rand.IntN(len(fitting))]
}

func (v *volumeRun) restart(pod int, newAddress bool, whileDown func()) {
	v.pods[pod].Crash()
	whileDown()
	if newAddress {
		v.Start(pod)
	} else {
		v.c.must(v.pods[pod].Restart())
	}
}
