package kubehook

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"
)

const (
	serviceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount"
	maxReplySize      = 8 << 20
)

// API is a client for one namespace of Kubernetes.
type API struct {
	client                    *http.Client
	url, namespace, tokenFile string
}

// InPod returns the client of the pod's service account.
func InPod() (*API, error) {
	host, port := os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return nil, errors.New("this command runs only in a Kubernetes pod")
	}
	namespace, err := os.ReadFile(filepath.Join(serviceAccountDir, "namespace"))
	if err != nil {
		return nil, err
	}
	ca, err := os.ReadFile(filepath.Join(serviceAccountDir, "ca.crt"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, errors.New("ca.crt of the service account has no certificate")
	}
	return &API{
		client:    &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}},
		url:       "https://" + net.JoinHostPort(host, port),
		namespace: string(namespace),
		tokenFile: filepath.Join(serviceAccountDir, "token"),
	}, nil
}

type metadata struct {
	Name, UID, DeletionTimestamp string
	Generation                   int64
	Labels                       map[string]string
}

type statefulSet struct {
	Metadata metadata
	Spec     struct{ Replicas int }
	Status   struct {
		ObservedGeneration int64
		Replicas           int
		UpdateRevision     string
	}
}

type condition struct{ Type, Status string }

type pod struct {
	Metadata metadata
	Status   struct {
		Phase      string
		Conditions []condition
	}
}

// present is false for a pod that is missing or terminating.
func (p *pod) present() bool { return p.Metadata.UID != "" && p.Metadata.DeletionTimestamp == "" }

func (p *pod) ready() bool {
	return p.present() && slices.Contains(p.Status.Conditions, condition{"Ready", "True"})
}

func (p *pod) revision() string { return p.Metadata.Labels["controller-revision-hash"] }

func (a *API) statefulSet(name string) (*statefulSet, error) {
	set := &statefulSet{}
	return set, a.do(http.MethodGet, "apis/apps/v1", "statefulsets/"+name, nil, set)
}

// pod returns a pod that has only its name if there is none.
func (a *API) pod(name string) (*pod, error) {
	p := &pod{Metadata: metadata{Name: name}}
	if err := a.do(http.MethodGet, "api/v1", "pods/"+name, nil, p); err != nil && !hasStatus(err, http.StatusNotFound) {
		return nil, err
	}
	return p, nil
}

// evict deletes a pod if its PodDisruptionBudget allows it, which rules out a race with a node drain.
func (a *API) evict(p *pod) error {
	type object = map[string]any
	body, err := json.Marshal(object{
		"apiVersion": "policy/v1", "kind": "Eviction", "metadata": object{"name": p.Metadata.Name},
		"deleteOptions": object{"preconditions": object{"uid": p.Metadata.UID}},
	})
	if err != nil {
		return err
	}
	if err := a.do(http.MethodPost, "api/v1", "pods/"+p.Metadata.Name+"/eviction", body, &struct{}{}); !hasStatus(err, http.StatusNotFound) {
		return err
	}
	return nil
}

// setKey adds a key to a ConfigMap, and leaves the others to their owner.
func (a *API) setKey(configMap, key, value string) error {
	body, err := json.Marshal(map[string]any{"data": map[string]string{key: value}})
	if err != nil {
		return err
	}
	return a.do(http.MethodPatch, "api/v1", "configmaps/"+configMap, body, &struct{}{})
}

type statusError struct {
	code    int
	Message string
}

func (e *statusError) Error() string {
	return fmt.Sprintf("the Kubernetes API replied with status %d: %s", e.code, e.Message)
}

func hasStatus(err error, codes ...int) bool {
	status, ok := errors.AsType[*statusError](err)
	return ok && slices.Contains(codes, status.code)
}

func (a *API) do(method, group, resource string, body []byte, reply any) error {
	token, err := os.ReadFile(a.tokenFile) // The kubelet renews it during a long rollout.
	if err != nil {
		return err
	}
	request, err := http.NewRequest(method, a.url+"/"+group+"/namespaces/"+a.namespace+"/"+resource, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+string(token))
	request.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := a.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	decoder := json.NewDecoder(io.LimitReader(response.Body, maxReplySize))
	if response.StatusCode >= http.StatusMultipleChoices {
		status := &statusError{code: response.StatusCode, Message: http.StatusText(response.StatusCode)}
		_ = decoder.Decode(status) // A proxy's reply may not be JSON.
		return status
	}
	return decoder.Decode(reply)
}
