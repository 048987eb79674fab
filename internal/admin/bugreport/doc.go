// Package bugreport collects the state of all nodes for `cluster report`, in a form that users can send to strangers.
//
// No reply is copied. A value enters a [Report] only if its field is on a list of allowed fields and the value has the
// expected form, so a field that a later release adds is left out until it is listed. The lists are the three text files
// of this package and the tables in info.go and replies.go. The only text of users in a report is the addresses of nodes.
//
// collect.go finds the nodes, also while they load their data, and node.go asks each. report.go has the format.
package bugreport
