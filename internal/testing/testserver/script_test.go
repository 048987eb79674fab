package testserver

import (
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"clusternode/internal/testing/testrun"
)

func TestScriptsStartWhileOtherGoroutinesFork(t *testing.T) {
	testrun.Tier2(t)
	var writers sync.WaitGroup
	for range 8 {
		dir := t.TempDir()
		writers.Go(func() {
			for i := range 50 {
				path := filepath.Join(dir, strconv.Itoa(i))
				assert.NoError(t, WriteScript(path, "#!/bin/sh\n"))
				assert.NoError(t, exec.Command(path).Run())
			}
		})
	}
	writers.Wait()
}
