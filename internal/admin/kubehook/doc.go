// Package kubehook is the engine of `clusternode kube-hook`, which the Jobs of the Helm chart run.
//
// [Check] validates a configuration before any pod can read it. [Rollout] replaces the outdated pods of a StatefulSet.
// The nodes need Parallel pod management, because none is ready before the others have started. Kubernetes' own rolling
// update then ignores unready pods with lower ordinals, so it can stop the last copy of a shard.
//
// Start reading at rollout.go. api.go has the four requests that it sends to Kubernetes.
package kubehook
