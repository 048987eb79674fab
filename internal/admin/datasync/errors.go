package datasync

import (
	"errors"
	"fmt"
)

type transientError struct{ error }

func (e transientError) Unwrap() error { return e.error }

// Transient marks an error that may go away, such as a lost connection or a failover. It returns nil for nil.
func Transient(err error) error {
	if err == nil {
		return nil
	}
	return transientError{err}
}

// IsTransient reports whether err was marked with Transient.
func IsTransient(err error) bool { return errors.As(err, new(transientError)) }

// fatal marks an error that retryable must not mark as transient.
type fatal struct{ error }

// unfitError says why a DUMP payload cannot go to the target.
type unfitError struct{ error }

// refusedForm says that the target does not understand a command as the source has sent it. The commands are those of
// the transaction, if the reply does not show which one it was.
type refusedForm struct {
	error
	commands []string
}

// ErrResharded is in the chain of the error for a source whose slots have moved between shards.
var ErrResharded = errors.New("the source is being resharded, which sync cannot follow")

// maxShownKey is how many bytes of a key an error message shows.
const maxShownKey = 100

func shown(key []byte) []byte { return key[:min(len(key), maxShownKey)] }

// keyError names the key that an error is about.
func keyError(key []byte, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("key %q: %w", shown(key), err)
}

func unsupportedType(name string) error {
	return fmt.Errorf("sync cannot copy values of type %s: delete the key on the source", name)
}

// Difference is a reason why a key may not be exactly the same on the target. It does not stop the synchronization.
type Difference string

const (
	inexactTrim   Difference = "Redis does not replicate this trimming with ACKED or DELREF exactly, so the target may trim other entries"
	inexactSketch Difference = "a top-k sketch, t-digest, JSON document or time series was not copied again " +
		"at the end, so its estimates, packed floats, timestamps or rules may differ"
	inexactFloats        Difference = "too many JSON documents were changed to copy them again at the cutover, so floats in packed arrays may be rounded differently"
	noIdempotency        Difference = "the target has no idempotent XADD, so idempotency records and limits are not copied"
	reducedStream        Difference = "the target lacks the stream features of Redis 8.8, so idempotency records and limits are not copied, and NACKed entries go to the consumer nacked"
	largeIdempotentEntry Difference = "the idempotency record of an IDMPAUTO entry over 8 MiB is not copied"
	unreadableRecords    Difference = "idempotency records cannot be read without DUMP, and are not copied"
	groupStats           Difference = "the target does not keep the delivery counts, the idle consumers or the entries-read of a consumer group exactly"
	staleRecord          Difference = "the target still had an older idempotency record for a message, and may not detect a retry of it"
	moduleMetadata       Difference = "metadata that a module has attached to a key is not copied"
)
