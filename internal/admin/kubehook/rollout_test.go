package kubehook

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

// fakeAPI serves the StatefulSet db. Each pod is described by words, of which the first is its revision.
type fakeAPI struct {
	t        *testing.T
	pods     []string
	behind   int   // generations that the controller has not seen
	refusals []int // statuses of the next evictions
	oldChart bool
	evicted  []int
	patches  []string // of the ConfigMap
}

func (f *fakeAPI) client() *API {
	file := filepath.Join(f.t.TempDir(), "token")
	require.NoError(f.t, os.WriteFile(file, []byte("token"), 0o600))
	return &API{client: &http.Client{Transport: f}, url: "https://127.0.0.1", namespace: "apps", tokenFile: file}
}

func (f *fakeAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	require.Equal(f.t, "Bearer token", r.Header.Get("Authorization"))
	w := httptest.NewRecorder()
	if r.URL.Path == "/apis/apps/v1/namespaces/apps/statefulsets/db" {
		fmt.Fprintf(w, `{"metadata": {"generation": %d}, "spec": {"replicas": %d}, "status": {"observedGeneration": 1, "updateRevision": "new"}}`, 1+f.behind, len(f.pods))
		return w.Result(), nil
	}
	if r.Method == http.MethodPatch && r.URL.Path == "/api/v1/namespaces/apps/configmaps/db" {
		require.Equal(f.t, "application/merge-patch+json", r.Header.Get("Content-Type"))
		if f.oldChart {
			w.WriteHeader(http.StatusForbidden)
		}
		body, _ := io.ReadAll(r.Body)
		f.patches = append(f.patches, string(body))
		fmt.Fprint(w, "{}")
		return w.Result(), nil
	}
	var i int
	_, err := fmt.Sscanf(r.URL.Path, "/api/v1/namespaces/apps/pods/db-%d", &i)
	require.NoError(f.t, err)
	choose := func(word, with, without string) string {
		if strings.Contains(f.pods[i], word) {
			return with
		}
		return without
	}
	switch {
	case f.pods[i] == "missing":
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodGet:
		fmt.Fprintf(w, `{"metadata": {"uid": "uid-%d", "deletionTimestamp": %s, "labels": {"controller-revision-hash": %q}},
			"status": {"phase": %q, "conditions": [{"type": "Ready", "status": %q}]}}`,
			i, choose("terminating", `"now"`, "null"), strings.Fields(f.pods[i])[0], choose("pending", "Pending", "Running"), choose("unready", "False", "True"))
	case len(f.refusals) > 0:
		w.WriteHeader(f.refusals[0])
		f.refusals = f.refusals[1:]
	default:
		body, _ := io.ReadAll(r.Body)
		require.Contains(f.t, string(body), fmt.Sprintf(`"preconditions":{"uid":"uid-%d"}`, i))
		f.pods[i] = "new"
		f.evicted = append(f.evicted, i)
		fmt.Fprint(w, "{}")
	}
	return w.Result(), nil
}

func TestStepStopsNoPodWhileAnotherIsDown(t *testing.T) {
	for pods, evicted := range map[string][]int{
		"old,old,old":                         {2},
		"old unready,old,old":                 {0},
		"new unready,old,old":                 nil,
		"old unready,old unready,old":         nil,
		"old unready,old,new unready":         nil,
		"missing,old,new":                     nil,
		"old terminating,old,old":             nil,
		"old unready pending,old unready,old": {0},
		"new,new,new unready":                 nil,
	} {
		f := &fakeAPI{t: t, pods: strings.Split(pods, ",")}
		activity, err := step(f.client(), "db")
		require.NoError(t, err, pods)
		require.NotEmpty(t, activity, pods)
		require.Equal(t, evicted, f.evicted, pods)
	}
}

func TestStepWaitsForTheNewRevision(t *testing.T) {
	f := &fakeAPI{t: t, pods: []string{"new"}, behind: 1}
	activity, err := step(f.client(), "db")
	require.NoError(t, err)
	require.Contains(t, activity, "controller")
}

func TestRolloutRetriesOnlyTemporaryErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeAPI{t: t, pods: []string{"old", "old", "old"}, refusals: []int{403, 429, 409, 404, 503}}
		require.ErrorContains(t, Rollout(f.client(), "db", func(string) {}), "403")
		require.Empty(t, f.patches)
		require.NoError(t, Rollout(f.client(), "db", func(string) {}))
		require.Equal(t, []int{2, 1, 0}, f.evicted)
		require.Equal(t, []string{`{"data":{"formed.conf":"cluster-autopilot join\n"}}`}, f.patches)
	})
}

func TestRolloutWorksWithAnEarlierChart(t *testing.T) {
	f, log := &fakeAPI{t: t, pods: []string{"new"}, oldChart: true}, ""
	require.NoError(t, Rollout(f.client(), "db", func(text string) { log += text }))
	require.Contains(t, log, "Cannot record")
}
