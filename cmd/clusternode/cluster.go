package main

import (
	"context"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"clusternode/cli"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/sys/daemon"
)

// runCluster is the subcommand cluster; it returns the exit status. The first signal lets it bring what is under way to a good end, the second one
// ends it at once.
func runCluster(args []string) int {
	hidePasswords()
	signal.Ignore(syscall.SIGHUP, syscall.SIGPIPE) // Losing the terminal must not stop a change halfway.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)
	return cli.Run(ctx, args, cli.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Getenv: os.Getenv})
}

// hidePasswords removes passwords from the process title.
func hidePasswords() {
	if title, secret := titleWithoutPasswords(os.Args); secret {
		_ = daemon.SetTitle(title) // Not every system supports it.
	}
}

// titleWithoutPasswords cuts off a command line after the first word that may introduce a password, so that ps does
// not show it. It reports whether there is such a word.
func titleWithoutPasswords(args []string) (title string, secret bool) {
	for i := 1; i < len(args); i++ {
		if strings.HasPrefix(args[i], ">") { // an ACL rule that adds a password
			return strings.Join(args[:i], " ") + " " + safetext.Redacted, true
		}
		if scheme, rest, isURL := strings.Cut(args[i], "://"); isURL && strings.ContainsAny(rest, "@?") && !safetext.SuggestsSecret(scheme) {
			return strings.Join(args[:i], " ") + " " + scheme + "://" + safetext.Redacted, true
		}
		if name, _, _ := strings.Cut(args[i], "="); strings.TrimLeft(name, "-") == "a" || safetext.SuggestsSecret(name) {
			return strings.Join(args[:i], " ") + " " + name + " " + safetext.Redacted, true
		}
	}
	return "", false
}
