package execute

import (
	"context"
	"strings"
	"time"

	"clusternode/internal/search/indexer"
	"clusternode/internal/tenant"
)

const (
	// memoryPatience is how long a query without a timeout waits for memory.
	memoryPatience = 10 * time.Second
	maxMemoryPause = 20 * time.Millisecond
)

// memoryIsBusy reports whether a node lacked memory only because of other queries and their replies.
func memoryIsBusy(err error) bool {
	return err != nil && strings.HasPrefix(errorReply(err), tenant.ErrQueriesBusy.Error())
}

// runRounds runs f until a round is accepted. If other queries have the memory that it needs, it gives up its
// own and starts again. Such queries take turns, so that they do not keep failing together.
func (c *call) runRounds(ctx context.Context, f evaluation) error {
	err := c.attempt(ctx, f)
	if !memoryIsBusy(err) || indexer.InUnit(c.x) { // a transaction keeps the others from finishing
		return err
	}
	waiting := ctx
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		waiting, cancel = context.WithTimeout(ctx, memoryPatience)
		defer cancel()
	}
	c.giveUpMemory()
	select {
	case c.executor.memoryTurn <- struct{}{}:
		defer func() { <-c.executor.memoryTurn }()
	case <-waiting.Done():
		return err
	}
	for pause := time.Millisecond; ; pause = min(2*pause, maxMemoryPause) {
		if err = c.attempt(ctx, f); !memoryIsBusy(err) {
			return err
		}
		c.giveUpMemory()
		select {
		case <-time.After(pause):
		case <-waiting.Done():
			return err
		}
	}
}

func (c *call) giveUpMemory() {
	c.result = result{}
	c.command.Memory.Reset()
}
