// Package profile reads and writes the file that tells the tools where a cluster is and how to log in to it.
//
// A profile has the syntax of redis.conf:
//
//	nodes 10.0.0.1:6379 10.0.0.2:6379 10.0.0.3:6379
//	password SECRET
//	tls yes
//	cacert ca.crt
//
// The other keys are user, cert, key and sni. Relative paths start at the profile's directory. No error of this
// package contains a word of the file, because any word may be a misplaced password.
package profile
