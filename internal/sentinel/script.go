package sentinel

import (
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"clusternode/internal/sentinel/monitor"
)

// cannotExecute is the exit status that Redis reports for a script that could not be started. It causes no retry.
const cannotExecute = 2

// scriptPath makes a path absolute. PATH is not searched.
func (s *Sentinel) scriptPath(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(s.opts.Dir(), path)
}

func (s *Sentinel) executable(path string) bool {
	path = s.scriptPath(path)
	info, err := os.Stat(path)
	return err == nil && !info.IsDir() && unix.Access(path, unix.X_OK) == nil
}

// startScript runs a script in its own process group, so that a timeout also ends its children.
// Close does not wait for its goroutine.
func (s *Sentinel) startScript(run monitor.ScriptRun) {
	go func() {
		null, _ := os.Open(os.DevNull) // Without it, the script's standard input is closed.
		process, err := os.StartProcess(s.scriptPath(run.Args[0]), run.Args, &os.ProcAttr{
			Dir: s.opts.Dir(), Files: []*os.File{null, os.Stdout, os.Stderr}, Sys: &syscall.SysProcAttr{Setpgid: true},
		})
		null.Close()
		if err != nil {
			s.post(func() {
				s.opts.Log.Warning("Cannot run script: %v", err)
				s.machine.ScriptExited(run.ID, cannotExecute, 0)
			})
			return
		}
		s.post(func() {
			s.scripts[run.ID] = process
			s.machine.ScriptStarted(run.ID, process.Pid)
		})
		status, signal := cannotExecute, 0
		if state, err := process.Wait(); err == nil {
			status = max(state.ExitCode(), 0)
			if wait := state.Sys().(syscall.WaitStatus); wait.Signaled() {
				signal = int(wait.Signal())
			}
		}
		s.post(func() {
			delete(s.scripts, run.ID)
			s.machine.ScriptExited(run.ID, status, signal)
		})
	}()
}

func (s *Sentinel) killScript(id monitor.ScriptID) {
	// Signal 0 fails once the process has been waited for, and its ID may belong to another.
	if process := s.scripts[id]; process != nil && process.Signal(syscall.Signal(0)) == nil {
		_ = syscall.Kill(-process.Pid, syscall.SIGKILL) // It may have just ended.
	}
}
