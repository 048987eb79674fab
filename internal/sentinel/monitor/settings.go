package monitor

// settings are the global `sentinel` directives.
type settings struct {
	announceIP          string
	announcePort        int
	user, password      string // for other sentinels
	resolveHostnames    bool
	announceHostnames   bool
	denyScriptsReconfig bool
}

// groupSettings are the directives of one primary.
type groupSettings struct {
	quorum             int
	downAfter          Millis
	failoverTimeout    Millis
	rebootDownAfter    Millis
	parallelSyncs      int
	user, password     string
	notificationScript string
	reconfigScript     string
	renames            []rename
}

type rename struct{ from, to string }

// timers are the values of SENTINEL DEBUG.
type timers struct {
	info, ping, ask, publish      Millis
	downAfter, failoverTimeout    Millis // defaults for new primaries
	tiltTrigger, tiltPeriod       Millis
	reconfTimeout, minReconnect   Millis
	electionTimeout               Millis
	scriptRuntime, scriptRetryGap Millis
}

var defaultTimers = timers{
	info: 10_000, ping: 1000, ask: 1000, publish: 2000,
	downAfter: 30_000, failoverTimeout: 180_000,
	tiltTrigger: 2000, tiltPeriod: 30_000,
	reconfTimeout: 10_000, minReconnect: 15_000,
	electionTimeout: 10_000,
	scriptRuntime:   60_000, scriptRetryGap: 30_000,
}

const (
	// maxMillis is about 35,000 years. Longer settings are cut to it, so that sums cannot overflow.
	maxMillis Millis = 1 << 50
	// maxEpoch bounds the epochs that others send. It leaves room to increment one and send it as a RESP integer.
	maxEpoch = 1 << 62
	// maxInstances bounds the replicas, and the sentinels, that discovery adds to one group.
	maxInstances = 4096
	// idLength is the length of a sentinel's ID.
	idLength = 40
)

func toMillis(n int64) Millis { return min(Millis(n), maxMillis) }
