//go:build helm

package kubernetes

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// certificate returns the generated certificate, which must match its key.
func (m manifests) certificate(t *testing.T) *x509.Certificate {
	data := at(m["Secret-tls"], "data")
	pair, err := tls.X509KeyPair([]byte(decode(t, at(data, "tls.crt"))), []byte(decode(t, at(data, "tls.key"))))
	require.NoError(t, err)
	return pair.Leaf
}

// requireTrusts checks that the clients of this installation accept the certificate under each name.
func (m manifests) requireTrusts(t *testing.T, cert *x509.Certificate, names ...string) {
	roots := x509.NewCertPool()
	require.True(t, roots.AppendCertsFromPEM([]byte(at(m["ConfigMap-ca"], "data", "ca.crt").(string))))
	for _, name := range names {
		for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
			_, err := cert.Verify(x509.VerifyOptions{Roots: roots, DNSName: name, KeyUsages: []x509.ExtKeyUsage{usage}})
			require.NoError(t, err, name)
		}
	}
}

func TestChartGeneratesCertificates(t *testing.T) {
	m := render(t, "--set", "tls.generate=true,tls.extraNames={db.example.com,192.0.2.1,2001:db8::1},proxy.enabled=true,tenants.jobs.sharded=true")
	const suffix = ".apps.svc.cluster.local"
	m.requireTrusts(t, m.certificate(t), "db-clusternode"+suffix, "db-clusternode-nodes"+suffix, "db-clusternode-11.db-clusternode-nodes"+suffix,
		"db-clusternode-proxy"+suffix, "db-clusternode-proxy", "db-clusternode-dashboard.apps", "localhost", "127.0.0.1", "db.example.com", "192.0.2.1", "2001:db8::1")
	require.Regexp(t, "^rediss://", decode(t, at(m["Secret-tenant-jobs"], "data", "url")))

	expires, err := time.Parse(time.RFC3339, at(m["Secret-tls"], "metadata", "annotations", "clusternode/expires").(string))
	require.NoError(t, err)
	require.WithinDuration(t, m.certificate(t).NotAfter, expires, time.Hour)

	caKey := at(m["Secret-ca"], "data", "ca.key").(string)
	for name, object := range m {
		if name != "Secret-ca" {
			require.NotContains(t, fmt.Sprint(object), caKey, name)
			require.NotContains(t, fmt.Sprint(object), "secretName:db-clusternode-ca", name)
		}
	}
	for _, owner := range []string{"StatefulSet", "Job-scale", "Job-tenant-jobs"} {
		require.Contains(t, fmt.Sprint(m.pod(owner)), "secretName:db-clusternode-tls", owner)
	}
	require.Equal(t, []string{"Sync: StatefulSet"}, renderApplication(t, "--set", "tls.generate=true,auth.existingSecret=a").outline("Secret", "StatefulSet"),
		"a sync must not replace the CA")
}

// upgrade renders the chart as if these objects existed. lookup finds nothing without Kubernetes, so a copy of the
// chart has them in its template.
func (m manifests) upgrade(t *testing.T, values string) (output string, err error) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(chart)))
	file := filepath.Join(dir, "templates", "certificates.yaml")
	template, err := os.ReadFile(file)
	require.NoError(t, err)
	for variable, name := range map[string]string{"ca": "Secret-ca", "certificate": "Secret-tls", "running": "StatefulSet"} {
		object, err := json.Marshal(m[name])
		require.NoError(t, err)
		lookup := regexp.MustCompile(`\$` + variable + ` := lookup .* }}`)
		require.Regexp(t, lookup, string(template))
		template = lookup.ReplaceAllLiteral(template, fmt.Appendf(nil, "$%s := fromJson %q | default dict }}", variable, object))
	}
	require.NoError(t, os.WriteFile(file, template, 0o644))
	out, err := exec.Command("helm", "template", "db", dir, "--namespace", "apps", "--is-upgrade", "--set", "tls.generate=true,"+values).CombinedOutput()
	return string(out), err
}

func TestChartKeepsAndRenewsCertificates(t *testing.T) {
	const unrelated = "shards=4"
	keep := func(manifests) {}
	inSecondYear := func(m manifests) {
		at(m["Secret-tls"], "metadata", "annotations").(map[string]any)["clusternode/expires"] = time.Now().AddDate(0, 11, 0).UTC().Format(time.RFC3339)
	}
	without := func(names ...string) func(manifests) {
		return func(m manifests) {
			for _, name := range names {
				delete(m, name)
			}
		}
	}
	for name, c := range map[string]struct {
		change  func(manifests)
		values  string
		renews  bool
		refusal string
	}{
		"unchanged":              {change: keep, values: unrelated},
		"on request":             {change: keep, values: "tls.renewal=20270101", renews: true},
		"another name":           {change: keep, values: "tls.extraNames={db.example.com}", renews: true},
		"second year":            {change: inSecondYear, values: unrelated, renews: true},
		"deleted certificate":    {change: without("Secret-tls"), values: unrelated, renews: true},
		"CA kept elsewhere":      {change: without("Secret-ca"), values: unrelated},
		"renewal without the CA": {change: without("Secret-ca"), values: "tls.renewal=1", refusal: "cannot be renewed"},
		"running without TLS":    {change: without("Secret-ca", "Secret-tls"), values: unrelated, refusal: "only at the installation"},
		"another owner's Secret": {change: func(m manifests) { m["Secret-ca"] = m["Secret-tls"] }, values: unrelated, refusal: "has no key ca.key"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			installed := render(t, "--set", "tls.generate=true")
			c.change(installed)
			output, err := installed.upgrade(t, c.values)
			if c.refusal != "" {
				require.Error(t, err)
				require.Contains(t, output, c.refusal)
				return
			}
			require.NoError(t, err, output)
			upgraded := parseManifests(t, output)
			require.NotContains(t, upgraded, "Secret-ca")
			require.Equal(t, installed.pod("StatefulSet"), upgraded.pod("StatefulSet"))
			require.Equal(t, c.renews, upgraded["Secret-tls"] != nil)
			if c.renews {
				installed.requireTrusts(t, upgraded.certificate(t), "db-clusternode")
			}
		})
	}
}
