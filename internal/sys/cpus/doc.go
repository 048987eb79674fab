// Package cpus tells how many CPUs the process may use, and sizes the Go scheduler for the event
// loops. Pace keeps long queries from using all of them.
//
// runtime.NumCPU counts the CPUs in the affinity mask, which in a container is usually every CPU of
// the host. The initial GOMAXPROCS also reflects the cgroup CPU quota and the GOMAXPROCS environment
// variable, so this package records it before the program changes it. It adds the quotas of parent
// cgroups. Defaults that depend on the number of CPUs must use Available.
package cpus
