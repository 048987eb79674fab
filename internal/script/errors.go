package script

import (
	"errors"
	"strings"

	"clusternode/internal/script/lua"
)

// errorReplyText normalizes the text of an error reply. A single word gets the code ERR.
func errorReplyText(text string) string {
	code, message, ok := strings.Cut(untilNUL(text), " ")
	if !ok {
		code, message = "ERR", code
	}
	return code + " " + strings.Trim(message, "\r\n")
}

// errorTable returns {err = text}.
func errorTable(L *lua.State, text string) *lua.Table {
	L.Reserve(len(text))
	return tableWith(L, keyErr, lua.String(errorReplyText(text)))
}

// raiseReply raises an error reply, whose text starts with its code.
func raiseReply(L *lua.State, text string) { L.Raise(errorTable(L, text).Value()) }

func raiseOn(L *lua.State, err error) {
	if err != nil {
		raiseReply(L, err.Error())
	}
}

// errorText returns the error reply for an error that nothing caught.
func (v *vm) errorText(e *lua.Error) string {
	switch {
	case errors.Is(e.Abort, lua.ErrMemoryLimit):
		return MemoryError(v.tenant).Error()
	case e.Abort != nil:
		return errorReplyText(e.Abort.Error())
	case e.Value.Table() == nil:
		return "ERR " + untilNUL(e.Value.String())
	}
	// The field may come from an __index function, which runs under the script's limits.
	var field lua.Value
	failure := v.rt.Run(func(L *lua.State) {
		L.Push(e.Value)
		field = L.Index(e.Value, keyErr)
	})
	if failure != nil && failure.Abort != nil {
		return v.errorText(failure)
	}
	if text, ok := field.ToString(); ok {
		return untilNUL(text)
	}
	return "ERR unknown error"
}
