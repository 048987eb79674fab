// Package aclline reads the lines of ACL LIST into a form in which they can be compared. It ignores the order of rules
// where that has no effect, and the defaults that only some servers print.
//
// The admin tools use it to compare the users of several nodes, and a node to compare its users with its files. It
// does not validate rules or decide about permissions; package acl does.
package aclline
