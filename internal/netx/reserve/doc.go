// Package reserve admits a few connections beyond maxclients, for replication, slot migration and the admin tools.
//
// Such a connection starts with Marker. Every other one gets Redis' error as soon as it sends something, or after a
// moment. The marker is not a credential: the connection authenticates like any other.
package reserve
