package config

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"clusternode/internal/encoding/filesum"
	"clusternode/internal/encoding/textfile"
	"clusternode/resp"
)

// notInRedis reports whether a Redis 7.2 sentinel refuses the directive. RewriteSentinel never adds such a directive.
func notInRedis(d *Directive) bool {
	// Redis 7.2 spells the CPU lists with underscores.
	return d.is(extension|newer) || strings.HasSuffix(d.Name, "-cpulist")
}

// RewriteSentinel saves the state of a sentinel. It replaces the "sentinel" lines with the result
// of current, which runs under the Config's lock. It also writes dir, the ACL users, the options
// of the command line and what Set changed. All other lines stay as they are.
//
// The file is replaced atomically if possible. If it is a mount point or its directory is read-only,
// it is overwritten in place, and notAtomic is the reason.
func (c *Config) RewriteSentinel(current func() []string) (notAtomic, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.file == "" || c.sentinel == nil {
		return nil, ErrNoFile
	}
	old, err := os.ReadFile(c.file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, Reason(err)
	}
	if old, err = textfile.Decode(old); err != nil {
		return nil, err
	}
	c.sentinel.remember(c.file, string(old))
	p := readPage(c.sentinel.text)
	for _, d := range Directives {
		if d.Name == "dir" || c.origins[d.index].transient() && !notInRedis(d) {
			p.replace(d, d.codec.lines(d.Name, c.value(d), sentinelDefault(d)))
		}
	}
	c.rewriteUsers(p)
	p.replaceSentinelLines(current(), c.sentinel.included)
	text := p.text()
	err = filesum.WithCompanion(c.file, text, func() error {
		err := replaceFileAs(c.file, text, c.sentinel.mode)
		if errors.Is(err, syscall.EBUSY) || errors.Is(err, syscall.EROFS) || errors.Is(err, fs.ErrPermission) {
			notAtomic, err = Reason(err), overwriteFile(c.file, text)
		}
		return err
	})
	if err != nil {
		return nil, Reason(err)
	}
	c.sentinel.text = text
	return notAtomic, nil
}

// sentinelWords returns the words after "sentinel", or nil for another line.
func sentinelWords(line string) (words []string) {
	split, ok := resp.SplitWords([]byte(line), nil)
	if !ok || len(split) < 2 || !strings.EqualFold(string(split[0]), "sentinel") {
		return nil
	}
	for _, w := range split[1:] {
		words = append(words, string(w))
	}
	return words
}

// replaceSentinelLines puts each line in the place of the old line that sets the same thing, or
// at the end. It omits what an included file already says, because Redis refuses some repeated
// lines, and writes a line that overrides an included file below the last "include".
func (p *page) replaceSentinelLines(lines []string, included map[string][]string) {
	at := map[string]int{}
	for i, line := range p.lines {
		if words := sentinelWords(line); words != nil {
			p.cut[i] = true
			if key := sentinelKey(words); included[key] == nil || i > p.lastInclude {
				at[key] = i
			}
		}
	}
	for _, line := range lines {
		words := sentinelWords(line)
		key := sentinelKey(words)
		if same := included[key]; same != nil && slices.Equal(same[1:], words[1:]) {
			continue
		}
		if i, ok := at[key]; ok && p.cut[i] {
			p.lines[i], p.cut[i] = line, false
		} else {
			p.add(line)
		}
	}
}

// overwriteFile writes content into an existing file. The file is never empty or cut short: it first
// grows by blank lines, so that a full disk leaves the old content, and then a single write replaces
// all of it. Only a crash during that write can leave a mixture of old and new content.
func overwriteFile(path, content string) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	write := func(text string, at int64) error {
		if _, err := f.WriteAt([]byte(text), at); err != nil {
			return err
		}
		return f.Sync()
	}
	growth := len(content) - int(info.Size())
	if growth > 0 {
		if err := write(strings.Repeat("\n", growth), info.Size()); err != nil {
			return err
		}
	}
	if err := write(content+strings.Repeat("\n", max(-growth, 0)), 0); err != nil {
		return err
	}
	return f.Truncate(int64(len(content)))
}
