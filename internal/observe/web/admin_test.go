//go:build integration && !race

package web_test

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/memusage"
	"clusternode/internal/netx/certgen"
	"clusternode/internal/overview"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

type report[T any] struct {
	Running bool
	Result  *T
	Error   string
}

func hasResult[T any](r *report[T]) bool { return r.Result != nil }

func (v viewer) sampleMemory(contentType string) (status int) {
	req, err := http.NewRequest("POST", v.url+"/api/v1/memory", nil)
	require.NoError(v.t, err)
	req.SetBasicAuth(v.user, v.password)
	req.Header.Set("Content-Type", contentType)
	reply, err := v.client.Do(req)
	require.NoError(v.t, err)
	defer reply.Body.Close()
	return reply.StatusCode
}

// The nodes have only TLS and a password, and the viewer has no certificate, as after `clusternode init`.
func TestPrefixesAndChangesNeedAdmin(t *testing.T) {
	t.Parallel()
	files, err := certgen.WriteFiles(t.TempDir(), "127.0.0.1")
	require.NoError(t, err)
	args := append(files.Args(), strings.Fields("--cluster-enabled yes --tls-cluster yes --tls-replication yes --tls-auth-clients no "+
		"--cluster-voters 3 --cluster-secret 0123456789abcdef0123456789abcdef")...)
	var nodes []*testserver.Server
	for range 3 {
		nodes = append(nodes, testserver.Start(t, ours(t), testserver.Options{TLS: files.CA.ClientConfig(), Args: args}))
	}
	require.NoError(t, testserver.Form(testserver.Shards(3), nodes...))
	poll.NoError(t, func() error {
		_, err := nodes[0].Do("FT.CREATE", "carts", "PREFIX", "1", "cart:", "SCHEMA", "item", "TAG")
		return err
	})
	for i := range 50 {
		do(t, nodes[2], "HSET", "cart:{a}:"+strconv.Itoa(i), "item", "pen")
	}
	ann := openDashboard(t, nodes[0])
	ann.url = strings.Replace(ann.url, "http", "https", 1)
	ann.client = &http.Client{Transport: &http.Transport{TLSClientConfig: files.CA.ClientConfig()}}
	ann.user = "ann"
	ann.password = "pass"
	bob := ann
	bob.user = "bob"
	for _, n := range nodes {
		do(t, n, "ACL", "SETUSER", "ann", "on", ">pass", "~*", "+@all")
		do(t, n, "ACL", "SETUSER", "bob", "on", ">pass", "~*", "+@all", "-@admin", "+ft._list")
		do(t, n, "CONFIG", "SET", "requirepass", "secret", "masterauth", "secret")
	}
	hasChanges := func(st *overview.State) bool { return slices.ContainsFunc(st.Events, overview.Event.IsChange) }

	st := ann.await(func(st *overview.State) bool { return st.Indexes == 1 && hasChanges(st) })
	require.True(t, st.Admin)
	require.False(t, st.ChangesHidden)
	require.Nil(t, await(ann, "memory", func(r *report[memusage.Result]) bool { return !r.Running }).Result, "only POST samples")
	require.Equal(t, 415, ann.sampleMemory("text/plain"))
	require.Equal(t, 200, ann.sampleMemory("application/json"))
	memory := await(ann, "memory", hasResult[memusage.Result]).Result
	require.True(t, memory.Complete, memory.Notes)
	require.Contains(t, memory.Prefixes[0].Name, "cart:")
	index := await(ann, "indexes", hasResult[overview.Indexes]).Result.Indexes[0]
	require.EqualValues(t, 50, index.Documents, index.Error)
	require.Equal(t, []string{"cart:*"}, index.Prefixes)

	requireRestricted := func(v viewer) {
		st := v.await(func(*overview.State) bool { return true })
		require.False(t, st.Admin || hasChanges(st))
		require.True(t, st.ChangesHidden)
		require.Equal(t, 403, v.get("memory", new(any)))
		require.Equal(t, 403, v.sampleMemory("application/json"))
		require.Empty(t, await(v, "indexes", hasResult[overview.Indexes]).Result.Indexes[0].Prefixes)
	}
	requireRestricted(bob)
	first, err := nodes[0].Dial()
	require.NoError(t, err)
	defer first.Close()
	for _, command := range []string{"AUTH secret", "ACL SETUSER ann -@admin +ft._list"} {
		reply, err := first.Do(strings.Fields(command)...)
		require.NoError(t, err)
		require.Equal(t, "OK", reply.Str)
	}
	requireRestricted(ann)
}
