//go:build oracle

package chaos

import (
	"fmt"
	"testing"
	"time"
)

// volumeStories are the short form of TestVolumes.
var volumeStories = map[string][]VolumeRound{
	"old spare": {
		{During: Forming},
		{During: ScaleToTwo},
		{During: Resting, Fault: OldDirectory, Victim: AsPrimary, Earlier: AsSpare},
	},
	"former primary": {
		{During: Forming},
		{During: ScaleToOne},
		{During: Rotation},
		{During: ScaleToTwo},
	},
	"old roles": {
		{During: Forming},
		{During: ManualFailover, After: time.Second},
		{During: Resting, Fault: OldDirectory, Victim: AsPrimary, Earlier: AsReplica},
		{During: Resting, Fault: OldDirectory, Earlier: AsPrimary, NewAddress: true},
	},
	"clones": {
		{During: Forming},
		{During: ManualFailover, Fault: CloneOfOne},
		{During: Resting, Fault: CloneOfAll},
	},
	"disks": {
		{During: Forming, Fault: LostDisk, After: 500 * time.Millisecond},
		{During: CrashFailover, Fault: FullDisk},
		{During: ScaleToTwo, Fault: LostDisk, After: time.Second, Victim: AsPrimary, NewAddress: true},
	},
}

// TestVolumes loses, restores, clones and fills the volumes of clusters with the autopilot. With $CHAOSTIME, it runs random
// clusters for that long, with seeds from $SEED upwards.
func TestVolumes(t *testing.T) {
	seed, length := fromEnv(t, "SEED", 1), chaosTime(t, 0)
	t.Parallel()
	for end := time.Now().Add(length); time.Now().Before(end); seed++ {
		t.Run(fmt.Sprint("SEED=", seed), func(t *testing.T) { PlayVolumeRounds(t, server(t), seed, RandomVolumeRounds(seed)) })
	}
	for name, rounds := range volumeStories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			PlayVolumeRounds(t, server(t), 1, rounds)
		})
	}
}
