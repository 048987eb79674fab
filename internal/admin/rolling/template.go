package rolling

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	// placeholder also matches ${word}, which belongs to the shell.
	placeholder = regexp.MustCompile(`\$?\{[a-z]+\}`)
	// plainText means the same to every shell, in any quotes, and is neither an option nor a relative path. Quoting would
	// not do: the placeholder may be in quotes already, and ssh hands its arguments to a second shell.
	plainText = regexp.MustCompile(`^[A-Za-z0-9_:][A-Za-z0-9_:.-]*$`)

	placeholders = []string{"{host}", "{port}", "{name}", "{id}"}
)

// Template is a shell command with placeholders.
type Template struct{ text string }

// ParseTemplate fails unless the command has a placeholder, and only known ones.
func ParseTemplate(text string) (Template, error) {
	found := slices.DeleteFunc(placeholder.FindAllString(text, -1), func(p string) bool { return p[0] == '$' })
	for _, p := range found {
		if !slices.Contains(placeholders, p) {
			return Template{}, fmt.Errorf("%s is not one of the placeholders %s. If it is meant for another program, put a space inside the braces", p, strings.Join(placeholders, " "))
		}
	}
	if len(found) == 0 {
		return Template{}, fmt.Errorf("the command must name the node with one of %s", strings.Join(placeholders, " "))
	}
	return Template{text}, nil
}

// expand replaces the placeholders with the values of a node.
func (t Template) expand(n *Node) (command string, err error) {
	values := map[string]string{"{host}": n.host, "{port}": n.port, "{name}": n.Name, "{id}": n.ID}
	command = placeholder.ReplaceAllStringFunc(t.text, func(p string) string {
		value, ours := values[p]
		switch {
		case !ours:
			return p
		case value == "":
			err = fmt.Errorf("%s has no value for %s. Set cluster-announce-human-nodename, or use another placeholder", n.Address, p)
		case !plainText.MatchString(value):
			err = fmt.Errorf("%s has the value %q for %s, which a shell or a program could interpret. It may have only letters, digits and _ : . - "+
				"and must not start with a dot or a dash. Change it, or use another placeholder", n.Address, value, p)
		}
		return value
	})
	if err != nil {
		return "", err
	}
	return command, nil
}
