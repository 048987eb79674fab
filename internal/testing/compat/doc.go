// Package compat tests compatibility with released versions.
//
// testdata/release at the module root has one directory per release. It holds files that the release wrote and text files
// that list their content. files_test.go loads the data files with the current server, and package gossip loads the
// nodes.conf files. These tests need only Go.
//
// Tests with the build tag "release" also need the released server in $RELEASE_BIN, which .ci/release builds from the Git
// history. They run a rolling upgrade, load current files with the released server, and record the files of a new release:
//
//	RECORD=testdata/release/COMMIT .ci/release -run TestRecord
//
// Recording again produces the same keys and values. Node IDs, ports, timestamps and the order of keys differ.
package compat
