// Package regions tests the data path of a cluster with a standby region, on server processes. The package has only
// tests, with the build tag integration.
//
// standby_test.go shows that standbys delay no write, and which clients they serve. reshard_test.go migrates slots,
// switch_test.go moves the primaries under writes, and promote_test.go checks what continues after a promotion.
//
// Start reading at cluster_test.go, which has the helpers.
package regions
