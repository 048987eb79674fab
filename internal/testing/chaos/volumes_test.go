//go:build oracle

package chaos

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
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
// clusters for that long, with seeds from $SEED upwards. $FAULT limits them to one kind of fault.
func TestVolumes(t *testing.T) {
	testrun.Tier3(t)
	seed, length := fromEnv(t, "SEED", 1), chaosTime(t, 0)
	faults := []VolumeFault{"", LostDisk, OldDirectory, OldDirectory, CloneOfOne, CloneOfAll, FullDisk}
	if only := VolumeFault(os.Getenv("FAULT")); only != "" {
		require.Contains(t, faults, only, "FAULT")
		faults = []VolumeFault{only}
	}
	t.Parallel()
	for end := time.Now().Add(length); time.Now().Before(end); seed++ {
		t.Run(fmt.Sprint("SEED=", seed), func(t *testing.T) { PlayVolumeRounds(t, server(t), seed, RandomVolumeRounds(seed, faults)) })
	}
	for name, rounds := range volumeStories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			PlayVolumeRounds(t, server(t), 1, rounds)
		})
	}
}
