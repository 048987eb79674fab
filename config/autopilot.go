package config

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"clusternode/internal/encoding/textfile"
	"clusternode/resp"
)

// checkAutopilotMode allows only changes among yes, once, join and observe.
func (c *Config) checkAutopilotMode(staged map[*Directive]Value) error {
	d := byName["cluster-autopilot"]
	if v, ok := staged[d]; ok && v.equal(d.def) != c.value(d).equal(d.def) {
		return &SetError{Arg: d.Name, Reason: "turning the autopilot on or off needs a restart"}
	}
	return nil
}

// RecordJoin changes "cluster-autopilot once" to "join", first in the file that has it and then in the running node.
// The file's other lines stay as they are. It does nothing if the directive has another value.
func (c *Config) RecordJoin() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := byName["cluster-autopilot"]
	if d.codec.format(c.value(d)) != "once" {
		return nil
	}
	path := c.origins[d.index].source
	switch {
	case path == setAtRunTime:
		path = c.file
	case !c.origins[d.index].inFile():
		return errors.New("the directive does not come from a file")
	}
	if path != "" {
		if err := recordJoinIn(path); err != nil {
			return fmt.Errorf("cannot rewrite %s: %w", path, Reason(err))
		}
	}
	join, err := d.read([]string{"join"}, Value{})
	if err != nil {
		return err
	}
	return c.apply([]*Directive{d}, map[*Directive]Value{d: join})
}

// EditSeeds changes cluster-seeds, first in the file that has it and then in the running node. edit gets the entries of
// the file, which an operator may have changed since the start.
func (c *Config) EditSeeds(edit func(entries []string) []string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := byName["cluster-seeds"]
	if !c.origins[d.index].inFile() {
		return errors.New("the directive does not come from a file")
	}
	path := c.origins[d.index].source
	var seeds Value
	err := editDirective(path, d.Name, func(lines [][]string) (_ []string, err error) {
		for _, words := range lines {
			if seeds, err = d.read(words, seeds); err != nil {
				return nil, err
			}
		}
		edited := strings.Join(edit(strings.Fields(seeds.str)), " ")
		if edited == seeds.str {
			return nil, nil
		}
		seeds.str = edited
		return []string{Quote(edited)}, nil
	})
	if err != nil {
		return fmt.Errorf("cannot rewrite %s: %w", path, Reason(err))
	}
	return c.apply([]*Directive{d}, map[*Directive]Value{d: seeds})
}

// recordJoinIn does not write a file in which an operator has made the change already.
func recordJoinIn(path string) error {
	return editDirective(path, "cluster-autopilot", func(lines [][]string) ([]string, error) {
		if len(lines) == 0 || !strings.EqualFold(strings.Join(lines[len(lines)-1], " "), "once") {
			return nil, nil
		}
		return []string{"join"}, nil
	})
}

// editDirective gives edit the arguments of each line of a directive. If edit returns new ones, they replace the last
// of those lines, and the others are removed. The rest of the file stays as it is.
func editDirective(path, name string, edit func(lines [][]string) (args []string, err error)) error {
	content, err := os.ReadFile(path)
	if err == nil {
		content, err = textfile.Decode(content)
	}
	if err != nil {
		return err
	}
	var found [][]string
	var before, after, ending string // of the directive's last line
	for line := range strings.Lines(string(content)) {
		text := strings.TrimRight(line, "\r\n")
		words, _ := resp.SplitWords([]byte(text), nil)
		if len(words) == 0 || !strings.EqualFold(string(words[0]), name) {
			after += line
			continue
		}
		var args []string
		for _, word := range words[1:] {
			args = append(args, string(word))
		}
		found, before, after, ending = append(found, args), before+after, "", line[len(text):]
	}
	args, err := edit(found)
	if err != nil || len(args) == 0 || len(found) == 0 {
		return err
	}
	return replaceFile(path, before+name+" "+strings.Join(args, " ")+ending+after)
}
