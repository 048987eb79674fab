package acl

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/encoding/safetext"
	"clusternode/internal/encoding/textfile"
)

// maxFileErrors bounds the broken lines that one error lists.
const maxFileErrors = 20

const unchanged = "WARNING: ACL errors detected, no change to the previously active ACL rules was performed"

// ParseFile reads the content of an ACL file. The error names the broken lines, after
// path, and holds no password.
func ParseFile(o Options, path string, content []byte) ([]*User, error) {
	text, err := textfile.Decode(content)
	if err != nil {
		return nil, Error(fmt.Sprintf("%s: %v. %s", path, err, unchanged))
	}
	var users []*User
	var problems []string
	seen := map[string]bool{}
	for i, line := range strings.Split(string(text), "\n") {
		if line = strings.Trim(line, " \t\r"); line == "" || line[0] == '#' {
			continue
		}
		at := fmt.Sprintf("%s:%d", path, i+1)
		switch words := strings.Split(line, " "); {
		case words[0] != "user" || len(words) < 2:
			problems = append(problems, at+" should start with user keyword followed by the username. ")
		case seen[words[1]]:
			problems = append(problems, fmt.Sprintf("WARNING: Duplicate user '%s' found on line %d. ", words[1], i+1))
		default:
			u, err := define(o, words[1], words[2:])
			if seen[words[1]] = err != errBadName; err != nil {
				problems = append(problems, at+": "+fileReason(err))
			}
			users = append(users, u)
		}
		if len(problems) == maxFileErrors {
			break
		}
	}
	if len(problems) > 0 {
		return nil, Error(safetext.Lines(strings.Join(problems, "") + unchanged))
	}
	return users, nil
}

// fileWarnings describes the invisible characters around the passwords of a valid ACL file.
func fileWarnings(path string, content []byte) (warnings []string) {
	text, _ := textfile.Decode(content) // ParseFile has reported an error.
	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Split(strings.Trim(line, " \t\r"), " ")
		if words[0] != "user" || len(words) < 2 {
			continue
		}
		for _, rule := range words[2:] {
			password, isPassword := strings.CutPrefix(rule, ">")
			if found := textfile.InvisibleEdges(password); isPassword && found != "" && len(warnings) < maxFileErrors {
				warnings = append(warnings, safetext.Line(fmt.Sprintf("A password of user %q (%s, line %d) %s", words[1], path, i+1, found)))
			}
		}
	}
	return warnings
}

// FormatFile returns the content of an ACL file with these users.
func FormatFile(users []*User) string {
	var b strings.Builder
	for _, u := range users {
		b.WriteString(u.String() + "\n")
	}
	return b.String()
}

// Declare adds the user of a "user" line in redis.conf to those of earlier lines. The error
// holds no password.
func Declare(o Options, users []*User, name string, rules []string) ([]*User, error) {
	u, err := define(o, name, rules)
	if slices.ContainsFunc(users, func(u *User) bool { return u.name == name }) {
		err = errDuplicate
	}
	if err != nil {
		return nil, Error("Error in user declaration: " + strings.TrimRight(fileReason(err), ". "))
	}
	return append(users, u), nil
}

func define(o Options, name string, rules []string) (*User, error) {
	u, err := NewUser(o, name)
	if err != nil {
		return nil, err
	}
	return u.With(o, rules...)
}

// fileReason describes a broken definition. It repeats only a single rule that names a
// command: anything else may be a password.
func fileReason(err error) string {
	var rule *RuleError
	switch {
	case errors.As(err, new(unmatchedError)):
		return "Unmatched parenthesis in selector definition."
	case !errors.As(err, &rule):
		return err.Error() + ". "
	case rule.Reason == errUnknownName && !hasSpace(rule.Rule):
		return "Error in applying operation '" + rule.Rule + "': " + string(rule.Reason) + ". "
	}
	return string(rule.Reason) + ". "
}
