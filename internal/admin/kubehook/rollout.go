package kubehook

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// FormedKey of the chart's ConfigMap has FormedConfig once the cluster has formed. The pods include it as a file, so
// they do not found an empty cluster if all their volumes are lost.
const (
	FormedKey    = "formed.conf"
	FormedConfig = "cluster-autopilot join\n"
)

// Rollout replaces the outdated pods of a StatefulSet, each while all others are ready. It returns when all are current
// and ready, and it has added FormedKey to the ConfigMap of the same name. It keeps no state, so it can be interrupted
// and repeated. progress is told each new activity.
func Rollout(api *API, name string, progress func(text string)) error {
	for told := ""; ; time.Sleep(time.Second) {
		activity, err := step(api, name)
		if activity == "" && err == nil {
			err = recordFormed(api, name, progress)
		}
		switch {
		case hasStatus(err, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound): // as after helm uninstall
			return err
		case err != nil:
			activity = "Retrying after an error: " + err.Error()
		case activity == "":
			progress("All pods are current and ready.")
			return nil
		}
		if activity != told {
			told = activity
			progress(activity)
		}
	}
}

// recordFormed accepts a refusal, because the chart of an earlier release may run this image, and has no such rule.
func recordFormed(api *API, name string, progress func(text string)) error {
	err := api.setKey(name, FormedKey, FormedConfig)
	if hasStatus(err, http.StatusForbidden) {
		progress("Cannot record that the cluster has formed, because " + err.Error() + ". Upgrade the chart, or set " +
			"config.cluster-autopilot=join. Otherwise the pods found an empty cluster if all volumes are lost.")
		return nil
	}
	return err
}

// step evicts at most one pod. It returns "" if the rollout is complete.
func step(api *API, name string) (activity string, err error) {
	set, err := api.statefulSet(name)
	if err != nil {
		return "", err
	}
	if set.Status.ObservedGeneration < set.Metadata.Generation || set.Status.Replicas > set.Spec.Replicas {
		return "Waiting for the StatefulSet controller.", nil
	}
	var outdated []*pod
	var unready []string
	for i := range set.Spec.Replicas {
		p, err := api.pod(fmt.Sprintf("%s-%d", name, i))
		if err != nil {
			return "", err
		}
		if !p.ready() {
			unready = append(unready, p.Metadata.Name)
		}
		if p.present() && p.revision() != set.Status.UpdateRevision {
			outdated = append(outdated, p)
		}
	}
	for _, p := range slices.Backward(outdated) {
		// An unready pod may still serve or vote, so it waits for the others too. A pending one runs no node.
		othersReady := len(unready) == 0 || slices.Equal(unready, []string{p.Metadata.Name})
		if othersReady || p.Status.Phase == "Pending" {
			return "Replacing " + p.Metadata.Name + ".", api.evict(p)
		}
	}
	if len(unready) == 0 {
		return "", nil
	}
	return fmt.Sprintf("Waiting for %s to be ready. Outdated pods: %d.", strings.Join(unready, ", "), len(outdated)), nil
}
