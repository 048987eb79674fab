package chaos

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// worldMark tells a program that it is in its world already.
const worldMark = "CHAOS_WORLD"

// InWorld is for TestMain: it runs the tests in network and process namespaces of their own and does not return.
//
// The program starts itself again as the first process of the new world. When that one ends, by a panic, a time limit or kill -9, the
// kernel ends everything in the world and takes its network away; no code of ours has to run for it. It needs root, or a kernel that
// lets users be root in a namespace.
func InWorld(run func() int) {
	enter := leave
	if os.Getenv(worldMark) != "" {
		enter = furnish
	}
	if err := enter(); err != nil {
		fmt.Fprintln(os.Stderr, "chaos: no world of its own:", err)
		os.Exit(1)
	}
	os.Exit(run())
}

// leave replaces the process by unshare, which runs the program again inside.
func leave() error {
	unshare, err := exec.LookPath("unshare")
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	args := []string{"unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"}
	if os.Getuid() != 0 {
		args = append(args, "--map-root-user")
	}
	args = append(append(args, self), os.Args[1:]...)
	return syscall.Exec(unshare, args, append(os.Environ(), worldMark+"=1"))
}

// furnish puts into the new world what the network needs: loopback, forwarding, and a /run of its own for the names of hosts.
func furnish() error {
	for _, command := range [][]string{
		{"ip", "link", "set", "lo", "up"},
		{"mount", "-t", "tmpfs", "tmpfs", "/run"},
	} {
		if err := tool("", command...); err != nil {
			return err
		}
	}
	return os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0o644)
}

// tool runs a program of the system with an input.
func tool(input string, command ...string) error {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%q: %w: %s", command, err, out)
	}
	return nil
}
