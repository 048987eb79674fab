package luacompile

import (
	"fmt"
	"slices"
)

// variable is a local variable.
type variable struct {
	name     string
	captured bool // a closure refers to it
}

// scope tracks the variables of the function that is being repaired.
type scope struct {
	parent   *scope
	line     int
	locals   []*variable
	upvalues []*variable
	literals int
	loop     loopScope
}

// loopScope describes the innermost loop.
type loopScope struct {
	firstLocal     int
	breaksCaptured bool // a break leaves the scope of a captured variable
}

// variableKind is the word that error messages use for a variable.
type variableKind string

const (
	local   variableKind = "local"
	upvalue variableKind = "upvalue"
	global  variableKind = "global"
)

func (s *scope) declare(line int, names ...string) {
	for _, name := range names {
		s.locals = append(s.locals, &variable{name: name})
	}
	s.checkLimit(line, len(s.locals), maxLocals, "local variables")
}

// resolve finds the variable that name refers to. It is nil for a global.
func (s *scope) resolve(line int, name string) (*variable, variableKind) {
	if s == nil {
		return nil, global
	}
	for _, v := range slices.Backward(s.locals) {
		if v.name == name {
			return v, local
		}
	}
	v, _ := s.parent.resolve(line, name)
	if v == nil {
		return nil, global
	}
	if !slices.Contains(s.upvalues, v) {
		v.captured = true
		s.upvalues = append(s.upvalues, v)
		s.checkLimit(line, len(s.upvalues), maxUpvalues, "upvalues")
	}
	return v, upvalue
}

func (s *scope) checkLimit(line, n, limit int, what string) {
	if n <= limit {
		return
	}
	function := "main function"
	if s.parent != nil {
		function = fmt.Sprintf("function at line %d", s.line)
	}
	fail(line, "%s has more than %d %s", function, limit, what)
}
