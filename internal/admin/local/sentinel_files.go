package local

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"clusternode/config"
)

// sentinelFile is the configuration of a sentinel, in a directory named after its port.
const sentinelFile = "sentinel.conf"

// localPrimary is the result of the last failover. It is all that local --sentinel takes from the previous run's
// configuration: everything else comes from the command line, so that passwords, TLS and addresses can change.
type localPrimary struct {
	port  int
	epoch uint64
}

// savedFiles returns the files of this name in the directories of all nodes and sentinels.
func savedFiles(dir, name string) ([]string, error) {
	if dir == "" {
		return nil, nil
	}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	var files []string
	for _, e := range entries {
		file := filepath.Join(dir, e.Name(), name)
		if info, err := os.Stat(file); strings.Trim(e.Name(), "0123456789") == "" && err == nil && !info.IsDir() {
			files = append(files, file)
		}
	}
	return files, err
}

// fitsMode refuses a directory that was written with --sentinel if that is not given now, and the reverse.
func fitsMode(o localOptions) error {
	other, advice := sentinelFile, "a Sentinel deployment: add --sentinel"
	if o.sentinel {
		other, advice = nodesFile, "a cluster: remove --sentinel"
	}
	files, err := savedFiles(o.dir, other)
	if len(files) > 0 {
		return fmt.Errorf("%s holds %s, or use another directory", o.dir, advice)
	}
	return err
}

// lastPrimary returns the primary with the highest configuration epoch in the sentinels' files, or the first node if there
// are no files. It never guesses, because the replicas of a wrong primary would discard newer data.
func lastPrimary(o localOptions) (localPrimary, error) {
	files, err := savedFiles(o.dir, sentinelFile)
	if err != nil || len(files) == 0 {
		return localPrimary{port: o.port}, err
	}
	var last localPrimary
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return last, err
		}
		p, err := parsePrimary(string(text))
		if err != nil {
			return last, fmt.Errorf("%s: %w; repair or delete the file", file, err)
		}
		if p.port != 0 && (last.port == 0 || p.epoch > last.epoch) {
			last = p
		}
	}
	switch {
	case last.port == 0:
		return last, fmt.Errorf("the primary is unknown, because no sentinel in %s monitors %s: add \"sentinel monitor %[2]s %s PORT %d\" to %s",
			o.dir, localPrimaryName, o.host, localQuorum, files[0])
	case last.port < o.port || last.port >= o.port+o.nodes():
		return last, fmt.Errorf("%s holds a Sentinel deployment whose primary is on port %d: use matching --port and --replicas, or another directory", o.dir, last.port)
	}
	return last, nil
}

// parsePrimary reads a file that a sentinel has rewritten. The port is 0 if it does not monitor localPrimaryName.
func parsePrimary(text string) (p localPrimary, err error) {
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) < 3 || f[0] != "sentinel" || f[2] != localPrimaryName {
			continue
		}
		switch {
		case f[1] == "monitor" && len(f) == 6:
			p.port, err = strconv.Atoi(f[4])
		case f[1] == "config-epoch" && len(f) == 4:
			p.epoch, err = strconv.ParseUint(f[3], 10, 63)
		case f[1] == "monitor" || f[1] == "config-epoch":
			err = strconv.ErrSyntax
		}
		if err != nil {
			return localPrimary{}, fmt.Errorf("invalid line %q", strings.TrimSpace(line))
		}
	}
	return p, nil
}

// sharedWithSentinels are the patterns of the directives that the sentinels take from the nodes.
var sharedWithSentinels = []string{"bind", "bind-source-addr", "loglevel", "logfile", "log-*", "syslog-*", "tls-*"}

// writeSentinelFiles writes the configuration of each sentinel and returns the paths. Each file lists the other
// sentinels, which saves the wait for their hello messages.
func (c *localCluster) writeSentinelFiles() (files []string, err error) {
	var ids [localSentinels]string
	for i := range ids {
		var id [20]byte
		rand.Read(id[:])
		ids[i] = hex.EncodeToString(id[:])
	}
	for i := range ids {
		dir, err := filepath.Abs(filepath.Join(c.dir, strconv.Itoa(c.o.sentinelPort+i)))
		if err != nil {
			return nil, err
		}
		if err := os.MkdirAll(dir, 0o700); err != nil { // The file may hold the password.
			return nil, err
		}
		file := filepath.Join(dir, sentinelFile)
		if err := config.ReplaceFile(file, c.sentinelConfig(i, dir, ids)); err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

// sentinelConfig returns the configuration file of the sentinel with this index.
func (c *localCluster) sentinelConfig(index int, dir string, ids [localSentinels]string) string {
	o := &c.o
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("# clusternode local replaces this file at each start, and keeps only the primary's port and epoch.")
	line("dir %s", config.Quote(dir))
	defaults := config.New().Get(sharedWithSentinels...)
	for _, p := range c.configs[0].Get(sharedWithSentinels...) {
		if p.Name != "tls-port" && !slices.Contains(defaults, p) {
			line("%s %s", p.Name, config.Quote(p.Value))
		}
	}
	if o.tls {
		line("port 0\ntls-port %d", o.sentinelPort+index)
	} else {
		line("port %d", o.sentinelPort+index)
	}
	if o.metricsPort != 0 {
		line("metrics-port %d", o.metricsPort+o.nodes()+index)
	}
	line("sentinel myid %s", ids[index])
	line("sentinel current-epoch %d", c.primary.epoch)
	line("sentinel monitor %s %s %d %d", localPrimaryName, o.host, c.primary.port, localQuorum)
	line("sentinel config-epoch %s %d", localPrimaryName, c.primary.epoch)
	line("sentinel down-after-milliseconds %s 2000", localPrimaryName)
	line("sentinel failover-timeout %s 10000", localPrimaryName)
	for i, id := range ids {
		if i != index {
			line("sentinel known-sentinel %s %s %d %s", localPrimaryName, o.host, o.sentinelPort+i, id)
		}
	}
	if o.user != "" {
		line("sentinel auth-user %s %s", localPrimaryName, config.Quote(o.user))
	}
	if o.password != "" {
		line("sentinel auth-pass %s %s", localPrimaryName, config.Quote(o.password))
		line("requirepass %s", config.Quote(o.password))
	}
	return b.String()
}
