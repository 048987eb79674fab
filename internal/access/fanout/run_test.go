package fanout

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

func TestRunRepeatsOnlyWhatIsTemporary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, x := Standalone(), &core.Ctx{C: new(core.Client)}
		run := func(failures int, failure error) error {
			n.Register("test", func(context.Context, *Request) ([]byte, error) {
				if failures--; failures >= 0 {
					return nil, failure
				}
				return nil, nil
			})
			return n.Run(t.Context(), x, Options{}, func(r *Round) error {
				_, err := r.All("test", nil)
				return err
			})
		}
		notYet := fmt.Errorf("%w: not yet", ErrRetry)
		require.NoError(t, run(3, notYet))
		require.Equal(t, ReplyError("ERR no"), run(1, ReplyError("ERR no")))
		require.Equal(t, Stats{Rounds: 5, Repeats: 3}, n.Stats())

		began := time.Now()
		require.Equal(t, ReplyError(notYet.Error()), run(1<<30, notYet))
		require.Equal(t, defaultPatience, time.Since(began).Truncate(time.Second))

		x.C.Flags = core.ClientInExec
		require.Error(t, run(1, notYet), "a transaction cannot wait")
		require.EqualValues(t, 2, n.Stats().Failures)
	})
}

// The deadline also ends dials and surveys, whose errors would blame a healthy node.
func TestFailureAtTheDeadlineIsATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, x := Standalone(), &core.Ctx{C: new(core.Client)}
		limited := func(obstacles ...error) context.Context {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			t.Cleanup(cancel)
			n.Register("test", func(ctx context.Context, _ *Request) (_ []byte, err error) {
				if len(obstacles) > 0 {
					err, obstacles = obstacles[0], obstacles[1:]
					return nil, err
				}
				<-ctx.Done()
				return nil, nodeDown("n", "has restarted or waited too long")
			})
			return ctx
		}
		ask := func(r *Round) error {
			_, err := r.All("test", nil)
			return err
		}
		require.Equal(t, context.DeadlineExceeded, n.Run(limited(), x, Options{}, ask))
		require.Equal(t, ReplyError(errDuplicateKey), n.Run(limited(errDuplicateKey), x, Options{}, ask))
		_, err := n.Call(limited(), x, n.id(), "test", nil)
		require.Equal(t, context.DeadlineExceeded, err)
	})
}

func TestOlderNodeIsNamed(t *testing.T) {
	refusal := resp.UnknownCommand([][]byte{[]byte(requestName), []byte("payload")})
	require.Equal(t, needsUpgrade("n"), refusedBy(&message{node: "n"}, refusal))
	require.ErrorIs(t, refusedBy(&message{node: "n", op: opReadReplica}, refusal), ErrRetry, "its primary can answer")
}
