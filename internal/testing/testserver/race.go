package testserver

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// raceServers makes Ours build the server with the race detector. It is set before the first test starts.
var raceServers bool

// RaceDetection extends `go test -race` to the processes that the tests start: Ours builds the server with -race, and
// a race report of any process fails the run. Without -race it only runs the tests. Use it in TestMain:
//
//	testrun.Main(testserver.RaceDetection{Tests: m}, 4)
type RaceDetection struct {
	Tests interface{ Run() int }
}

// Run runs the tests and returns the exit status.
func (d RaceDetection) Run() int {
	if !raceEnabled {
		return d.Tests.Run()
	}
	raceServers = true
	status, err := failOnRaceReports(d.Tests.Run, os.Stderr)
	if err != nil {
		fmt.Fprintln(os.Stderr, "cannot collect race reports:", err)
		return 1
	}
	return status
}

// failOnRaceReports calls run and prints the race reports of its child processes. The reports go to a directory of their
// own: a killed process has no exit status that shows a race, and tests delete a node's directory along with its log.
func failOnRaceReports(run func() int, out io.Writer) (status int, err error) {
	dir, err := os.MkdirTemp("", "races-*")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	options := fmt.Sprintf(`%s atexit_sleep_ms=0 log_path="%s"`, os.Getenv("GORACE"), filepath.Join(dir, "process"))
	if err := os.Setenv("GORACE", options); err != nil {
		return 0, err
	}
	status = run()
	reports, err := os.ReadDir(dir)
	if err != nil {
		return 0, err
	}
	for _, report := range reports {
		text, err := os.ReadFile(filepath.Join(dir, report.Name()))
		if err != nil {
			return 0, err
		}
		fmt.Fprintf(out, "--- FAIL: race report of %s\n%s", report.Name(), text)
		status = 1
	}
	return status, nil
}
