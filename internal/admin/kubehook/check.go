package kubehook

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"clusternode/config"
)

// RequireNew returns an error if the file installed exists, which means that the release is already installed.
func RequireNew(installed string) error {
	if _, err := os.Stat(installed); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return errors.New("the cluster is already installed, so nothing is restored. If the Job restore has succeeded, remove the " +
		"values under restore. Otherwise the cluster lacks its data: delete the release and its claims, and install it again")
}

// Check returns an error if a node would not start with these directives, or could not keep the databases that the file
// installed defines. That file does not exist before the installation.
func Check(installed string, directives []string) error {
	next, err := load(directives)
	if err != nil {
		return err
	}
	if next.pinnedFrom >= next.count {
		return fmt.Errorf("cluster-pinned-from %d pins no database. Set config.cluster-databases to more", next.pinnedFrom)
	}
	text, err := os.ReadFile(installed)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	// The other lines may have the mistake that this upgrade corrects.
	var lines []string
	for line := range strings.Lines(string(text)) {
		if name, _, _ := strings.Cut(line, " "); name == "cluster-databases" || name == "cluster-pinned-from" {
			lines = append(lines, line)
		}
	}
	now, err := load(lines)
	if err != nil {
		return fmt.Errorf("the installed configuration has an %w", err)
	}
	if next.count < now.count || min(next.sharded(), now.count) != now.sharded() {
		return fmt.Errorf("this revision would remove, pin or unpin existing databases, so its pods could not start. "+
			"Use helm upgrade with config.cluster-databases=%d and config.cluster-pinned-from=%d instead. "+
			"After a refused rollback, first see Rollbacks in docs/start/kubernetes.md", now.count, now.pinnedFrom)
	}
	return nil
}

type databases struct{ count, pinnedFrom int64 }

// sharded is the number of databases that are not pinned.
func (d databases) sharded() int64 {
	if d.pinnedFrom == 0 {
		return d.count
	}
	return d.pinnedFrom
}

func load(lines []string) (databases, error) {
	cfg := config.New()
	if _, err := cfg.Load([]string{"-"}, strings.NewReader(strings.Join(lines, "\n"))); err != nil {
		if bad, ok := errors.AsType[*config.FileError](err); ok {
			err = fmt.Errorf("invalid directive %q: %s", bad.Text, bad.Reason)
		}
		return databases{}, err
	}
	return databases{cfg.Int("cluster-databases"), cfg.Int("cluster-pinned-from")}, nil
}
