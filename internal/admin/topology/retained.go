package topology

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/observe/health"
)

// retainedAdvice says how to restore or dismiss the retained sets of a node that may be the last copy.
func (v *View) retainedAdvice(n *Node) string {
	info := n.infoSection("persistence")
	const field = "retained_files_warning_dirs"
	canDismiss := strings.Contains(info, field+":") // releases up to 0.5.0 warn of every set, until it expires
	dirs := health.ParseRetainedDirs(client.InfoField(info, field))
	if !canDismiss {
		dirs = health.ParseRetainedDirs(client.InfoField(info, "retained_files_dirs"))
	}
	if len(dirs) == 0 {
		return ""
	}
	flags := v.flagsOnMachineOf(n)
	var count, restore, dismiss string
	for _, dir := range dirs {
		count += CommandLine(flags, "restore", n.Addr, "--from", dir, "--missing-only", "--dry-run")
		restore += CommandLine(flags, "restore", n.Addr, "--from", dir, "--missing-only")
		dismiss += v.nodeCommand(n, "CLUSTER", "DISMISS", filepath.Base(dir))
	}
	text := "\nTo count those keys without changing anything, run this on the machine of " + n.Addr +
		", as root or as the node's user:" + count + "\nTo restore them, run this there:" + restore
	if slices.ContainsFunc(dirs, func(dir string) bool { return strings.HasPrefix(filepath.Base(dir), "damaged-") }) {
		text += "\nA restore refuses a damaged data file. In that case, repair a copy of the directory, and give that " +
			"to --from. See docs/data/persistence.md#recover-from-damage."
	}
	if canDismiss && !n.Standalone() {
		return text + "\nAfterwards, or if you do not need the data, end this warning from here:" + dismiss
	}
	return text + "\nTo end this warning, delete the directory."
}

// flagsOnMachineOf returns the connection options for a command that runs on a node's machine. That has the node's
// certificates, but not the profile, files and environment of this command.
func (v *View) flagsOnMachineOf(n *Node) (flags []string) {
	add := func(name, value string) {
		if value != "" {
			flags = append(flags, name, value)
		}
	}
	who := n.Conn.Credentials()
	add("--user", who.User)
	if who.Password != "" {
		flags = append(flags, "--askpass")
	}
	if who.TLS == nil {
		return flags
	}
	flags = append(flags, "--tls")
	if slices.Contains(v.Flags, "--insecure") {
		flags = append(flags, "--insecure")
	}
	add("--sni", who.TLS.ServerName)
	dir := n.directive("dir")
	file := func(directive string) string {
		path := n.directive(directive)
		if path != "" && !filepath.IsAbs(path) {
			return filepath.Join(dir, path)
		}
		return path
	}
	add("--cacert", file("tls-ca-cert-file"))
	if n.directive("tls-auth-clients") == "yes" {
		add("--cert", cmp.Or(file("tls-client-cert-file"), file("tls-cert-file")))
		add("--key", cmp.Or(file("tls-client-key-file"), file("tls-key-file")))
	}
	return flags
}
