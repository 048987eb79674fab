package client

import (
	"errors"
	"strconv"

	"clusternode/resp"
)

// ErrorReply returns the text of an error reply, or "" if err is something else.
func ErrorReply(err error) string {
	var reply *ReplyError
	if errors.As(err, &reply) {
		return reply.Text
	}
	return ""
}

// IntegerOf is the value of an integer reply, and 0 for others.
func IntegerOf(v resp.Value) int64 {
	n, _ := strconv.ParseInt(v.Str, 10, 64)
	return n
}

// FieldOf is a field of a map, "" if there is none.
func FieldOf(v resp.Value, name string) string {
	for i := 0; i+1 < len(v.Elems); i += 2 {
		if v.Elems[i].Str == name {
			return v.Elems[i+1].Str
		}
	}
	return ""
}
