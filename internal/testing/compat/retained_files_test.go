package compat

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// retainedState lists what a node reports about its retained sets, without its directory.
func retainedState(t *testing.T, s *testserver.Server) string {
	var names []string
	for dir := range strings.SplitSeq(info(t, s, "retained_files_dirs"), ",") {
		names = append(names, filepath.Base(dir))
	}
	return fmt.Sprintln(names, info(t, s, "retained_files_size"), info(t, s, "retained_files_reason"))
}

var expiryYear = regexp.MustCompile(`"expires":"\d{4}`)

// loadRetained restores each retained set of a node. The node must then find the sets when it starts.
func loadRetained(t *testing.T, bin testserver.Binary, dir, want string) {
	var got string
	for i, set := range glob(t, dir, "retained*") {
		got += content(t, restored(t, bin, set, "--missing-only"))
		// A node deletes a set after a day, unless an operator postpones that.
		file := filepath.Join(set, "retained.json")
		writeFile(t, file, expiryYear.ReplaceAllString(readFile(t, file), fmt.Sprint(`"expires":"`, 2200+i)))
	}
	s := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: []string{"--appendonly", "yes"}})
	require.Equal(t, want, got+retainedState(t, s))
}
