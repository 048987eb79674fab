//go:build oracle

package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Stand-ins for the programs that docs/start/production.md uses. Each host has a network namespace, and its own /var/lib
// and /etc/hosts in $SITE/HOST.
var standIns = map[string]string{
	"ssh": `root=$SITE/${1#root@}; shift
exec nsenter "--net=$(cat "$root/netns")" unshare --mount env -i "PATH=$PATH" "UNIT=$UNIT" "ROOT=$root" bash -ec \
  'mount --bind "$ROOT/lib" /var/lib; mount --bind "$ROOT/hosts" /etc/hosts; cd /; eval "$*"' - "$@"`,
	"scp": `target=${*: -1}; host=${target%%:*}
exec cp "${@:1:$#-1}" "$SITE/${host#root@}/lib/${target#*:/var/lib/}"`,
	// It runs the command line of the packaged unit, and returns when the node is ready.
	"systemctl": `[[ $2 == --now && $3 == clusternode@* ]]
if [[ $1 == disable ]]; then [[ ! -e $ROOT/pid ]]; exit; fi
[[ $1 == enable ]]
line=$(sed -n "s|%i|${3#*@}|g; s|^ExecStart=/usr/bin/||p" "$UNIT")
cat "$ROOT/log" >>"$ROOT/earlier" 2>/dev/null || :
: >"$ROOT/log"
setsid $line </dev/null >>"$ROOT/log" 2>&1 &
echo $! >"$ROOT/pid"
until grep -q 'Ready to accept' "$ROOT/log"; do kill -0 $! || { cat "$ROOT/log"; exit 1; }; sleep 0.05; done`,
}

// site is an operator's machine, and empty hosts on which the package is installed.
type site struct {
	*testing.T
	dir     string
	domain  string            // of the hosts' names, if they have any
	hosts   []string          // as the operator names them; 10.0.0.1 of the page is the first
	addrs   map[string]string // their IP addresses
	replace []string          // pairs of the page's words and what stands for them
	env     []string
}

// newSite gives the hosts names in a domain, unless that is empty.
func newSite(t *testing.T, count int, domain string) *site {
	s := &site{T: t, dir: t.TempDir(), domain: domain, addrs: map[string]string{}}
	unit, err := filepath.Abs("../../../packaging/clusternode@.service")
	require.NoError(t, err)
	s.env = []string{"SITE=" + s.dir, "UNIT=" + unit, "HOME=" + s.dir, "PATH=" + s.dir + "/bin:" + os.Getenv("PATH")}
	for name, script := range standIns {
		s.write("bin/"+name, "#!/bin/bash\nset -e\n"+script+"\n")
	}
	require.NoError(t, os.Symlink(server(t).Path, s.dir+"/bin/clusternode"))
	for range count {
		s.addHost()
	}
	s.replace = []string{"10.0.0.{1..6}", strings.Join(s.hosts[:6], " ")}
	for i, name := range s.hosts {
		s.replace = append(s.replace, fmt.Sprint("10.0.0.", i+1), name)
	}
	t.Cleanup(func() {
		for _, name := range s.hosts {
			s.kill(name)
			earlier, _ := os.ReadFile(filepath.Join(s.dir, name, "earlier"))
			if log, _ := os.ReadFile(filepath.Join(s.dir, name, "log")); t.Failed() {
				t.Logf("log of %s:\n%s%s", name, earlier, log)
			}
		}
	})
	return s
}

// addHost returns the name of another empty host.
func (s *site) addHost() string {
	h, err := newHost()
	require.NoError(s, err)
	name := h.addr
	if s.domain != "" {
		name = fmt.Sprintf("db%d.%s", len(s.hosts)+1, s.domain)
	}
	s.hosts = append(s.hosts, name)
	require.NoError(s, os.MkdirAll(filepath.Join(s.dir, name, "lib/clusternode"), 0o750))
	s.plug(name, h)
	return name
}

// plug gives a host its place in the network, and updates all tables of names.
func (s *site) plug(name string, h host) {
	s.addrs[name] = h.addr
	s.write(name+"/netns", "/run/netns/"+h.name)
	table := "127.0.0.1 localhost\n"
	for _, name := range s.hosts {
		if s.domain != "" {
			table += s.addrs[name] + " " + name + "\n"
		}
	}
	s.write("hosts", table)
	for _, name := range s.hosts { // As on Debian, a host's own name stands for a loopback address.
		s.write(name+"/hosts", strings.Replace(table, s.addrs[name]+" "+name, "127.0.1.1 "+name, 1))
	}
}

func (s *site) write(name, text string) {
	path := filepath.Join(s.dir, name)
	require.NoError(s, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(s, os.WriteFile(path, []byte(text), 0o755))
}

func (s *site) read(name string) string {
	text, err := os.ReadFile(filepath.Join(s.dir, name))
	require.NoError(s, err)
	return string(text)
}

// folder is the path of a host's copy of its folder, relative to dir.
func (s *site) folder(host string) string { return host + "/lib/clusternode/" + host + "-6379/" }

// signal signals the node of a host, and returns its process ID, or 0 if there is none.
func (s *site) signal(host string, signal syscall.Signal) int {
	text, _ := os.ReadFile(filepath.Join(s.dir, host, "pid"))
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return 0
	}
	if err := syscall.Kill(pid, signal); errors.Is(err, syscall.ESRCH) { // It has failed to start.
		return 0
	}
	return pid
}

// end ends the node of a host, if it has one, and waits until its files are closed.
func (s *site) end(host string, signal syscall.Signal) {
	if pid := s.signal(host, signal); pid != 0 {
		// This is the first process of its world, and so has inherited the node.
		_, err := syscall.Wait4(pid, nil, 0, nil)
		require.NoError(s, err)
		require.NoError(s, os.Remove(filepath.Join(s.dir, host, "pid")))
	}
}

func (s *site) kill(host string) { s.end(host, syscall.SIGKILL) }

func (s *site) start(host string) {
	s.must("ssh root@" + host + " systemctl enable --now clusternode@" + host + "-6379")
}

// shell runs commands on the operator's machine, and answers their questions with yes.
func (s *site) shell(commands string) (string, error) {
	ctx, cancel := context.WithTimeout(s.Context(), 2*time.Minute)
	defer cancel()
	sh := exec.CommandContext(ctx, "unshare", "--mount", "bash", "--norc", "-ec", "mount --bind hosts /etc/hosts; exec < <(yes yes 2>/dev/null)\n"+commands)
	sh.Dir, sh.Env, sh.WaitDelay = s.dir, s.env, time.Second
	output, err := sh.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s\n%w\n%s", commands, err, output)
	}
	return string(output), err
}

func (s *site) must(commands string) string {
	s.Helper()
	output, err := s.shell(commands)
	require.NoError(s, err)
	return output
}

var shBlock = regexp.MustCompile("(?s)```sh\n(.*?)\n```")

// block returns a code block of a section of the production page, with the site's addresses.
func (s *site) block(heading string, number int) string {
	return s.blockOf("start/production.md", heading, number, s.replace...)
}

func (s *site) blockOf(path, heading string, number int, replace ...string) string {
	page, err := os.ReadFile("../../../docs/" + path)
	require.NoError(s, err)
	_, text, _ := strings.Cut(string(page), "## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n##")
	blocks := shBlock.FindAllStringSubmatch(text, -1)
	require.Greater(s, len(blocks), number, heading)
	commands := strings.NewReplacer(replace...).Replace(blocks[number][1])
	require.NotContains(s, commands, "10.0.0.")
	return commands
}
