// Package compat tests compatibility with released versions.
//
// testdata/release at the module root has one directory per release. It holds files that the release wrote and text files
// that list their content. files_test.go loads the data files with the current server, package gossip loads the
// nodes-* directories, and bus_test.go checks the bytes of the cluster bus. These tests need only Go.
//
// Tests with the build tag "release" also need the released servers in $RELEASES, which .ci/release builds from the Git
// history. They run rolling upgrades from the last release, load current files with it, and record its files:
//
//	RECORD=COMMIT .ci/release -run TestRecord
//
// The keys and passwords in the recorded folders of `clusternode init` were generated for the recording, and protect
// nothing. The tests renew the certificates and the retained sets in their copies, so the date does not matter.
//
// Recording again produces the same keys and values. Node IDs, ports, timestamps and the order of keys differ.
package compat
