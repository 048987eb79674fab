// Package cgroup reads the memory and CPU limits of the process, with either version of Linux's control groups.
//
// A limit may be set on the process's own group or on any ancestor, as with a systemd slice or a Kubernetes pod, and
// the lowest one counts. Package osproc uses the memory limit for sizes in percent, and package cpus the quota for the
// number of threads. Start with cgroup_linux.go.
package cgroup
