// Package kubernetes tests the Helm chart in packaging/helm.
//
//   - alerts_test.go checks the chart's copy of the alert rules. It needs only Go.
//   - chart*_test.go lint and render the chart. They need helm, and `.ci/helm` runs them.
//   - argo_test.go models the order in which Argo CD syncs the chart.
//   - pods*_test.go run the chart on real pods while writers_test.go checks that no write is lost. `.ci/kubernetes` starts a
//     private Kubernetes and runs the tests on its only node, from which they reach the pods and the cluster's DNS.
//
// All but the first have the build tag helm.
package kubernetes
