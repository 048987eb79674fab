package setup

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/certgen"
)

func TestCertificatesShareOnlyTheClusterName(t *testing.T) {
	r, err := Write(t.Context(), Options{Dir: t.TempDir(), Nodes: parseAll(t, "a.test b.test c.test")})
	require.NoError(t, err)
	for _, n := range r.Written {
		cert, err := r.readCertificate(n)
		require.NoError(t, err)
		require.ElementsMatch(t, []string{n.Host, ClusterName, "localhost"}, cert.DNSNames)
	}
}

func TestRenewalGivesOldCertificatesTheClusterName(t *testing.T) {
	nodes := silentNodes(t, 5)
	r, err := Write(t.Context(), Options{Dir: t.TempDir(), Nodes: nodes[:3]})
	require.NoError(t, err)
	ca, err := r.loadAuthority()
	require.NoError(t, err)
	for _, n := range r.Written { // as 0.5.0 wrote them
		cert, err := r.readCertificate(n)
		require.NoError(t, err)
		old, err := ca.Renew(cert, certgen.Request{CommonName: n.Host, Hosts: []string{n.Host}})
		require.NoError(t, err)
		require.NoError(t, replace(r.Certificate(n), old))
	}

	added, err := Write(t.Context(), Options{Dir: r.dir, Nodes: nodes[:4]})
	require.NoError(t, err)
	requireCertified(t, added, nodes[3])
	require.Regexp(t, "3 nodes lack the name "+ClusterName+".*--renew", strings.Join(added.Warnings, " "))

	_, err = Renew(r.dir, nil, nil)
	require.NoError(t, err)
	added, err = Write(t.Context(), Options{Dir: r.dir, Nodes: nodes})
	require.NoError(t, err)
	require.NotContains(t, strings.Join(added.Warnings, " "), ClusterName)
	for _, n := range nodes {
		requireCertified(t, r, n)
	}
}
