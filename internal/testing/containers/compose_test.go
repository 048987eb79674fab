//go:build docker

package containers

import (
	"crypto/sha256"
	"debug/buildinfo"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// project names containers, network and volumes.
const project = "clusternode-test"

// imageCommit is the commit that the image is told to report.
const imageCommit = "0123456789abcdef-dirty"

// patience bounds every wait; only what never comes takes as long.
const patience = 2 * time.Minute

var (
	nodes   = []string{"node-1", "node-2", "node-3", "node-4", "node-5", "node-6"}
	outside = "127.0.0.1:7001"
	inside  = "node-1:6379"
)

// docker runs a command that has to work and returns what it printed.
func docker(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command("docker", args...).CombinedOutput()
	require.NoError(t, err, "docker %q\n%s", args, out)
	return strings.TrimSpace(string(out))
}

// compose is docker for docker-compose, which may be a program of its own.
func compose(t *testing.T, args ...string) string {
	t.Helper()
	return composeFile(t, project, "docker-compose.yml", args...)
}

// composeFile is compose for any project. The file is relative to the module's root.
func composeFile(t *testing.T, name, file string, args ...string) string {
	t.Helper()
	out, err := composeCommand(t, name, file, args...).CombinedOutput()
	require.NoError(t, err, "docker-compose %q\n%s", args, out)
	return strings.TrimSpace(string(out))
}

func composeCommand(t *testing.T, name, file string, args ...string) *exec.Cmd {
	t.Helper()
	root, err := testserver.ModuleRoot()
	require.NoError(t, err)
	command := []string{"docker-compose"}
	if exec.Command("docker", "compose", "version").Run() == nil {
		command = []string{"docker", "compose"}
	}
	command = append(command, "--project-name", name, "--file", filepath.Join(root, file))
	cmd := exec.Command(command[0], append(command[1:], args...)...)
	cmd.Env = append(os.Environ(), "DOCKER_BUILDKIT=1", "COMMIT="+imageCommit)
	return cmd
}

// imageBuilt is set once the image clusternode is current.
var imageBuilt bool

func buildImage(t *testing.T) {
	if !imageBuilt {
		compose(t, "build")
		imageBuilt = true
	}
}

// up starts what does not run, and returns when the container that makes the cluster has found it to be ok.
func up(t *testing.T) {
	t.Helper()
	compose(t, "up", "--detach")
	id := compose(t, "ps", "--all", "--quiet", "create")
	if status := docker(t, "wait", id); status != "0" {
		t.Fatalf("create ended with status %s:\n%s", status, docker(t, "logs", id))
	}
}

// container is the id of a node's container.
func container(t *testing.T, node string) string { return compose(t, "ps", "--quiet", node) }

// addresses are those of the nodes on their network.
func addresses(t *testing.T) map[string]string {
	found := map[string]string{}
	for _, n := range nodes {
		found[n] = docker(t, "inspect", "--format", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", container(t, n))
	}
	return found
}

// works lets a client on the host and one inside read all that was written before, and write.
func works(t *testing.T, round string) {
	t.Helper()
	visit(t, outside, round+":outside", "127.0.0.1:70")
	self, err := os.Executable()
	require.NoError(t, err)
	// The files of a Go test belong to whoever runs it: the container is that user.
	docker(t, "run", "--rm", "--network", project+"_default", "--volume", self+":/visitor:ro", "--user", "0", "--no-healthcheck",
		"--env", passwordVariable, "--env", "VISIT="+inside, "--env", "ROUND="+round+":inside", "--entrypoint", "/visitor", "clusternode", "-test.run", "^TestVisitor$", "-test.v")
}

// sameBinary: whoever builds the same source with the same Go gets the same bytes.
func sameBinary(t *testing.T) {
	version := docker(t, "run", "--rm", "--no-healthcheck", "clusternode", "--version")
	require.Contains(t, version, " sha=01234567:1 ")
	if !strings.Contains(version, "build="+runtime.Version()+" ") {
		t.Logf("the image is made with another Go than %s: its binary is not compared", runtime.Version())
		return
	}
	root, err := testserver.ModuleRoot()
	require.NoError(t, err)
	dir := t.TempDir()
	docker(t, "cp", container(t, "node-1")+":/clusternode", filepath.Join(dir, "image"))
	info, err := buildinfo.ReadFile(filepath.Join(dir, "image"))
	require.NoError(t, err)
	pgo := "off" // as .ci/docker's own engine builds it
	if slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool { return s.Key == "-pgo" }) {
		pgo = "packaging/cpu.pprof"
	}
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-pgo="+pgo,
		"-ldflags=-s -w -funcalign=64 -X clusternode/internal/sys/osproc.commit="+imageCommit,
		"-o", filepath.Join(dir, "ours"), "./cmd/clusternode")
	build.Dir, build.Env = root, append(os.Environ(), "CGO_ENABLED=0")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	ours, err := os.ReadFile(filepath.Join(dir, "ours"))
	require.NoError(t, err)
	image, err := os.ReadFile(filepath.Join(dir, "image"))
	require.NoError(t, err)
	require.Equal(t, sha256.Sum256(ours), sha256.Sum256(image))
	t.Logf("the image holds %d bytes, as `go build` makes them", len(image))
}

// TestCompose: the cluster of docker-compose.yml serves both kinds of clients, and heals when containers are restarted or made anew.
func TestCompose(t *testing.T) {
	testrun.Tier3(t)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(compose(t, "logs", "--no-color", "--tail", "40"))
		}
		compose(t, "down", "--volumes", "--timeout", "0")
	})
	t.Setenv(passwordVariable, "")
	t.Setenv(secretVariable, "")
	buildImage(t)
	began := time.Now()
	up(t)
	t.Logf("up: %s", time.Since(began))
	works(t, "1")
	dashboardsShowAllNodes(t)
	sameBinary(t)
	user := docker(t, "inspect", "--format", "{{.Config.User}}", container(t, "node-1"))
	require.NotContains(t, []string{"", "0", "root"}, user)

	began = time.Now()
	compose(t, "restart", "node-1")
	works(t, "2")
	t.Logf("node-1 restarted: %s", time.Since(began))

	began = time.Now()
	compose(t, "up", "--detach", "--force-recreate", "--no-deps", "node-2")
	works(t, "3")
	t.Logf("node-2 made anew: %s", time.Since(began))

	began = time.Now()
	addPassword(t)
	t.Logf("password and bus secret added: %s", time.Since(began))

	before := addresses(t)
	began = time.Now()
	compose(t, "down")
	compose(t, "up", "--detach", "--no-deps", "node-6") // gets the address that another node had
	compose(t, "up", "--detach", "--no-deps", "node-5")
	up(t)
	after := addresses(t)
	moved := 0
	for _, n := range nodes {
		if before[n] != after[n] {
			moved++
		}
	}
	require.Greater(t, moved, len(nodes)/2, "before %v, after %v", before, after)
	works(t, "4")
	t.Logf("all made anew, %d with another address: %s", moved, time.Since(began))

	began = time.Now()
	compose(t, "rm", "--stop", "--force", "node-3")
	docker(t, "volume", "rm", project+"_node-3")
	up(t)
	works(t, "5")
	t.Logf("node-3 lost its disk: %s", time.Since(began))

	dashboardStaysOnLoopback(t)
}
