package config

import (
	"fmt"
	"slices"
	"strings"
)

// User is one "user" line. The server applies the rules, since only it knows the commands.
type User struct {
	Name  string
	Rules []string
	// Implied marks a user that the other directives define as well. Rewrite updates its
	// line, but adds one only to override an included file.
	Implied bool
	at      origin
}

// Fault is the error of a start that the line ends: a *FileError.
func (u User) Fault(reason error) error {
	return &FileError{Source: u.at.source, Line: u.at.line, Text: u.at.text, Directive: "user", Reason: reason.Error()}
}

// Users are the "user" lines that Load found, in order.
func (c *Config) Users() []User { return c.users }

// RewriteUsersFrom makes Rewrite replace the "user" lines with the result of current, which
// runs under the Config's lock, like a hook. Without it, these lines stay as they are.
func (c *Config) RewriteUsersFrom(current func() []User) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.currentUsers = current
}

// ReplaceFile writes a file as Rewrite does: a crash leaves the old or the new content, and
// the permissions and symbolic links of an existing file are kept.
func ReplaceFile(path, content string) error { return replaceFile(path, content) }

// userLines stands for the "user" lines in page.at.
var userLines = &Directive{Name: "user"}

// addUser adds a line, which overrides one from another file: Rewrite repeats included users in
// the main file.
func (l *loader) addUser(u User) {
	c := l.c
	if i := slices.IndexFunc(c.users, func(old User) bool { return old.Name == u.Name && old.at.source != u.at.source }); i >= 0 {
		l.warnings = append(l.warnings, fmt.Sprintf("The rules of user %s in %s have no effect: those in %s replace them",
			Quote(u.Name), c.users[i].at.source, u.at.source))
		c.users = slices.Delete(c.users, i, i+1)
	}
	c.users = append(c.users, u)
	if u.at.source != c.file && !slices.Contains(c.outsideUsers, u.Name) {
		c.outsideUsers = append(c.outsideUsers, u.Name)
	}
}

// rewriteUsers writes lines that override those of included files, so that a restart does not
// undo a change. A deleted user of such a file is written as off and without permissions.
func (c *Config) rewriteUsers(p *page) {
	if c.currentUsers == nil {
		return
	}
	users := c.currentUsers()
	for _, name := range c.outsideUsers {
		if !slices.ContainsFunc(users, func(u User) bool { return u.Name == name }) {
			users = append(users, User{Name: name, Rules: []string{"off"}})
		}
	}
	var lines []line
	for _, u := range users {
		if u.Implied && !slices.Contains(p.userNames, u.Name) && !slices.Contains(c.outsideUsers, u.Name) {
			continue
		}
		words := slices.Concat([]string{"user", u.Name}, u.Rules)
		for i, w := range words {
			words[i] = bare(w)
		}
		lines = append(lines, line{strings.Join(words, " "), true})
	}
	p.dropBeforeInclude(userLines)
	p.replace(userLines, lines)
}

const errUsersAndFile = "Configuring Redis with users defined in redis.conf and at the same setting an ACL file path is invalid. " +
	"Define the users either in redis.conf or in the ACL file"
