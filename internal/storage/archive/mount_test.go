package archive

import (
	"context"
	"iter"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/store"
)

type hungStore struct {
	store.Store
	release chan struct{}
}

func (s hungStore) Put(context.Context, string, []byte) error {
	<-s.release
	return nil
}

func (s hungStore) List(context.Context, string, string) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		yield(store.Object{}, nil)
		<-s.release
	}
}

func TestAHungMountDoesNotBlockACanceledCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := hungStore{release: make(chan struct{})}
		defer close(s.release)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var errs []error
		for _, err := range (mount{s}).List(ctx, "", "") {
			errs = append(errs, err)
		}
		require.Equal(t, []error{nil, context.DeadlineExceeded}, errs)
		require.ErrorIs(t, mount{s}.Put(ctx, "name", nil), context.DeadlineExceeded)
	})
}
