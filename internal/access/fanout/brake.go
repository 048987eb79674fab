package fanout

import (
	"context"
	"sync"
	"time"

	"clusternode/internal/netx"
)

const (
	// maxHold is how long one round can delay migrations.
	maxHold = 2 * time.Second
	// roundsTurn is the total delay after which migrations get a turn.
	roundsTurn = 40 * time.Millisecond
	// maxMigrationsTurn limits that turn, which is otherwise as long as the delay was.
	maxMigrationsTurn = time.Second
)

const errMigrationsTurn = temporary("TRYAGAIN The command needs slots that are moving to another node")

// brake lets rounds delay the steps of slot migrations. A reshard can move a slot every millisecond, so a longer round
// would otherwise never be consistent. No result depends on the brake.
//
// A round waits only for steps that are running, and those wait for no round. During the turn of migrations, a round
// is refused instead, and releases the brakes of all nodes before it waits. So there is no deadlock between nodes.
type brake struct {
	mu      sync.Mutex
	changed chan struct{} // closed when holds or running reaches 0; nil if nobody waits
	holds   int
	running int // steps
	waiting int // steps

	waitingSince time.Time     // while waiting > 0
	delay        time.Duration // of steps since their last turn, without the current wait
	turnEnds     time.Time
	// early counts the holds that began before the turn of migrations was due. While there is one, refusing further
	// rounds would only make them wait for it too.
	early int
}

// hold waits for the running steps, and delays new ones until release, which may be called again.
func (b *brake) hold(ctx context.Context) (release func(), err error) {
	b.mu.Lock()
	due, refuses := b.migrationsTurn()
	if refuses {
		b.mu.Unlock()
		return nil, errMigrationsTurn
	}
	b.holds++
	if !due {
		b.early++
	}
	end := sync.OnceFunc(func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		if !due {
			b.early--
		}
		b.decrement(&b.holds)
	})
	limit := time.AfterFunc(maxHold, end)
	release = func() {
		limit.Stop()
		end()
	}
	b.awaitZero(ctx, &b.running)
	b.mu.Unlock()
	if ctx.Err() != nil {
		release()
		return nil, ctx.Err()
	}
	return release, nil
}

// migrationsTurn reports whether steps have waited long enough, and whether new holds are refused. It needs mu.
func (b *brake) migrationsTurn() (due, refuses bool) {
	due = b.waiting > 0 && b.delay+time.Since(b.waitingSince) >= roundsTurn
	return due, due && b.early == 0 || time.Now().Before(b.turnEnds)
}

// awaitRoundsTurn waits until a hold would be accepted.
func (b *brake) awaitRoundsTurn(ctx context.Context) error {
	for {
		b.mu.Lock()
		_, refuses := b.migrationsTurn()
		left := time.Until(b.turnEnds)
		b.mu.Unlock()
		if !refuses {
			return nil
		}
		if left <= 0 { // the turn begins when the last hold ends
			left = roundsTurn
		}
		if !netx.Sleep(ctx.Done(), left) {
			return ctx.Err()
		}
	}
}

// step waits until no round holds the brake, or ctx ends.
func (b *brake) step(ctx context.Context) (done func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.holds > 0 {
		if b.waiting++; b.waiting == 1 {
			b.waitingSince = time.Now()
		}
		b.awaitZero(ctx, &b.holds)
		if b.waiting--; b.waiting == 0 {
			b.delay += time.Since(b.waitingSince)
		}
		if b.delay >= roundsTurn {
			b.turnEnds = time.Now().Add(min(b.delay, maxMigrationsTurn))
			b.delay = 0
		}
	}
	b.running++
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.decrement(&b.running)
	}
}

// decrement needs mu.
func (b *brake) decrement(count *int) {
	if *count--; *count == 0 && b.changed != nil {
		close(b.changed)
		b.changed = nil
	}
}

// awaitZero needs mu, and releases it while it waits.
func (b *brake) awaitZero(ctx context.Context, count *int) {
	for *count > 0 && ctx.Err() == nil {
		if b.changed == nil {
			b.changed = make(chan struct{})
		}
		changed := b.changed
		b.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		b.mu.Lock()
	}
}
