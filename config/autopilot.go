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

// recordJoinIn does not write a file in which an operator has made the change already.
func recordJoinIn(path string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	content, err = textfile.Decode(content)
	if err != nil {
		return err
	}
	var changed strings.Builder
	for line := range strings.Lines(string(content)) {
		text := strings.TrimRight(line, "\r\n")
		words, _ := resp.SplitWords([]byte(text), nil)
		if len(words) == 2 && strings.EqualFold(string(words[0]), "cluster-autopilot") && strings.EqualFold(string(words[1]), "once") {
			line = "cluster-autopilot join" + line[len(text):]
		}
		changed.WriteString(line)
	}
	if changed.String() == string(content) {
		return nil
	}
	return replaceFile(path, changed.String())
}
