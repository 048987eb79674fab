//go:build helm

package kubernetes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"filippo.io/age"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/kubehook"
)

func (m manifests) env(owner string) map[string]any {
	variables := map[string]any{}
	for _, v := range at(m.pod(owner), "spec", "containers", 0, "env").([]any) {
		variables[at(v, "name").(string)] = v
	}
	return variables
}

func TestChartArchive(t *testing.T) {
	identity, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	key := identity.Recipient().String()
	m := render(t, "--set", "archive.url=s3://bucket/a,archive.endpoint=https://store:9000,archive.region=north,archive.retention=2d",
		"--set", "archive.existingSecret=keys,archive.caSecret=ca,config.archive-spool-limit=2gb,archive.encryptionKeys={"+key+"}")
	cfg := m.load(t, "")
	for name, want := range map[string]string{"url": "s3://bucket/a", "endpoint": "https://store:9000", "region": "north", "retention": "2d", "encryption-key": key} {
		require.Equal(t, want, cfg.Get("archive-" + name)[0].Value)
		require.NotContains(t, m.shared(t), "archive-"+name)
		require.Contains(t, m.args("Job-configure"), "--unset=archive-"+name)
	}
	require.Contains(t, m.shared(t), "archive-spool-limit")
	require.NoError(t, kubehook.Check(t.TempDir()+"/missing", m.args("Job-check")[3:]))
	require.Equal(t, "keys", at(m.env("StatefulSet"), "AWS_SECRET_ACCESS_KEY", "valueFrom", "secretKeyRef", "name"))
	require.Contains(t, m.env("StatefulSet"), "AWS_CA_BUNDLE")
	require.NotContains(t, m.env("Job-scale"), "AWS_SECRET_ACCESS_KEY")

	older := render(t, "--is-upgrade", "--set", "archive=null,restore=null") // --reuse-values of an older chart
	require.Equal(t, render(t).pod("StatefulSet"), older.pod("StatefulSet"))
}

func TestChartRestore(t *testing.T) {
	const values = "archive.url=s3://bucket/a,archive.serviceAccountName=backup,archive.roleArn=arn:aws:iam::1:role/r," +
		"restore.url=s3://bucket/a,restore.lineage=ab12,restore.at=2026-01-31T12:00:00Z,restore.identitySecret=private-key,restore.extraArgs={--db=0}"
	m := render(t, "--set", values)
	require.Subset(t, m.args("Job-restore"), []string{"--from=s3://bucket/a", "--lineage=ab12", "--at=2026-01-31T12:00:00Z", "--db=0"})
	require.Equal(t, "post-install", at(m["Job-restore"], "metadata", "annotations", "helm.sh/hook"))
	require.NotContains(t, m.args("Job-install"), "--no-wait")
	for _, owner := range []string{"StatefulSet", "Job-restore"} {
		require.Equal(t, "backup", at(m.pod(owner), "spec", "serviceAccountName"))
		require.Equal(t, "sts.amazonaws.com", at(m.pod(owner), "spec", "volumes", 0, "projected", "sources", 0, "serviceAccountToken", "audience"))
		require.Contains(t, m.env(owner), "AWS_WEB_IDENTITY_TOKEN_FILE")
	}
	require.Contains(t, fmt.Sprint(m["Job-restore"]), "private-key")
	require.NotContains(t, fmt.Sprint(m["StatefulSet"]), "private-key")
	require.NotContains(t, render(t, "--set", values, "--is-upgrade"), "Job-restore")

	own := render(t, "--set", values+",restore.store.existingSecret=reader").env("Job-restore")
	require.Contains(t, own, "AWS_ACCESS_KEY_ID")
	require.NotContains(t, own, "AWS_ROLE_ARN")

	require.Equal(t, m.args("Job-check")[2], m.args("Job-new")[2])
	installed := filepath.Join(t.TempDir(), "installed")
	require.NoError(t, kubehook.RequireNew(installed))
	require.NoError(t, os.WriteFile(installed, nil, 0o600))
	require.ErrorContains(t, kubehook.RequireNew(installed), "already installed")
}

func TestChartRestoreRecord(t *testing.T) {
	const values = "restore.url=s3://bucket/a"
	m := render(t, "--set", values)
	weight := func(name string) int {
		n, err := strconv.Atoi(at(m[name], "metadata", "annotations", "helm.sh/hook-weight").(string))
		require.NoError(t, err)
		return n
	}
	require.Less(t, weight("ConfigMap-restore-started"), min(weight("Job-new"), weight("Job-check")))
	require.Greater(t, weight("ConfigMap-restore-finished"), weight("Job-restore"))
	require.NotContains(t, render(t), "ConfigMap-restore-started")
	require.NotContains(t, render(t, "--set", values, "--is-upgrade"), "ConfigMap-restore-finished")
}

func TestChartRefusesArchiveValues(t *testing.T) {
	for values, want := range map[string]string{
		"archive.url=file:///data":                         "url",
		"archive.url=s3://key:secret@bucket":               "url",
		"archive.encryptionKeys={AGE-SECRET-KEY-1}":        "encryptionKeys",
		"archive.existingSecret=a,archive.roleArn=arn:b":   "Remove one",
		"config.archive-url=s3://bucket":                   "under archive",
		"restore.at=latest":                                "need restore.url",
		"restore.url=s3://bucket/,archive.url=s3://bucket": "restore.lineage is required",
	} {
		out, err := exec.Command("helm", "template", "db", chart, "--set", values).CombinedOutput()
		require.Error(t, err, values)
		require.Contains(t, string(out), want)
	}
}
