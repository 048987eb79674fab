package execute

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/shard"
)

// denyingCatalog ends a query at the check of its permissions.
type denyingCatalog struct{ set *catalog.Set }

const errDenied = fanout.ReplyError("NOPERM")

func (c denyingCatalog) Indexes() *catalog.Set { return c.set }

func (denyingCatalog) Lookup(*core.Ctx, string) (*catalog.Index, error) { return nil, errDenied }

func TestShardRefusesAnOutdatedAlias(t *testing.T) {
	var set *catalog.Set
	for _, line := range []string{"ft.create old SCHEMA t TAG", "ft.create new SCHEMA t TAG", "ft.aliasadd live new"} {
		words := strings.Fields(line)
		p, err := catalog.Edit{Name: words[0], Args: words[1:]}.Plan(set)
		require.NoError(t, err)
		set, err = set.With(p.Changes...)
		require.NoError(t, err)
	}
	e := &Executor{options: Options{Catalog: denyingCatalog{set}}}
	caller := &core.Ctx{Args: bytes.Fields([]byte("FT.SEARCH live"))}
	for name, want := range map[string]error{"old": fanout.ErrRetry, "new": errDenied} {
		q := shard.Question{Index: name, Version: set.Get(0, name).Version}
		_, err := e.answerQuery(t.Context(), &fanout.Request{Caller: caller, Payload: shard.Encode(&q)})
		require.ErrorIs(t, err, want, name)
	}
}
