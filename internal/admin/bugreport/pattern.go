package bugreport

import (
	"regexp"
	"sync"
)

// pattern is a regular expression that is compiled on first use, so that it takes no memory in a node.
type pattern func() *regexp.Regexp

func lazily(expr string) pattern {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}

func (p pattern) MatchString(text string) bool { return p().MatchString(text) }

func (p pattern) FindString(text string) string { return p().FindString(text) }
