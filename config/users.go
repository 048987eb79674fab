package config

import (
	"slices"
	"strings"
)

// User is one "user" line. The server applies the rules, since only it knows the commands.
type User struct {
	Name  string
	Rules []string
	// Implied marks a user that the other directives define as well. Rewrite updates its
	// line, but does not add one.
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

func (c *Config) rewriteUsers(p *page) {
	if c.currentUsers == nil {
		return
	}
	var needed, implied []line
	for _, u := range c.currentUsers() {
		words := slices.Concat([]string{"user", u.Name}, u.Rules)
		for i, w := range words {
			words[i] = bare(w)
		}
		if l := (line{strings.Join(words, " "), !u.Implied}); l.needed {
			needed = append(needed, l)
		} else if slices.Contains(p.userNames, u.Name) {
			implied = append(implied, l)
		}
	}
	p.replace(userLines, append(implied, needed...))
}

const errUsersAndFile = "Configuring Redis with users defined in redis.conf and at the same setting an ACL file path is invalid. " +
	"Define the users either in redis.conf or in the ACL file"
