package client

import (
	"errors"
	"strconv"
	"strings"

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

// Field returns a value of a map, or the zero Value if there is none.
func Field(v resp.Value, name string) resp.Value {
	for i := 0; i+1 < len(v.Elems); i += 2 {
		if v.Elems[i].Str == name {
			return v.Elems[i+1]
		}
	}
	return resp.Value{}
}

// FieldOf is a field of a map, "" if there is none.
func FieldOf(v resp.Value, name string) string { return Field(v, name).Str }

// FieldTexts returns the fields of a map of strings.
func FieldTexts(v resp.Value) map[string]string {
	texts := map[string]string{}
	for i := 0; i+1 < len(v.Elems); i += 2 {
		texts[v.Elems[i].Str] = v.Elems[i+1].Str
	}
	return texts
}

// IsTransientReply reports whether an error reply is caused by a failover, a restart or a slot migration.
func IsTransientReply(text string) bool {
	code, _, _ := strings.Cut(text, " ")
	switch code {
	case "MOVED", "ASK", "REDIRECT", "TRYAGAIN", "CLUSTERDOWN", "MASTERDOWN", "READONLY", "LOADING", "UNBLOCKED", "NOREPLICAS", "BUSY":
		return true
	}
	return false
}

// IsForbidden reports whether an error reply says that the ACL denies a command, or that it is renamed or disabled.
func IsForbidden(reply string) bool {
	return strings.HasPrefix(reply, "NOPERM") || strings.HasPrefix(reply, "ERR unknown command") || strings.HasPrefix(reply, "ERR unknown subcommand")
}

// ElementTexts returns the elements of an array of strings.
func ElementTexts(v resp.Value) []string {
	texts := make([]string, len(v.Elems))
	for i := range v.Elems {
		texts[i] = v.Elems[i].Str
	}
	return texts
}

// ConfigValue returns the value of a directive, or "" if the node does not have it or does not tell.
func (c *Conn) ConfigValue(name string) (string, error) {
	v, err := c.Do("CONFIG", "GET", name)
	if reply := ErrorReply(err); err != nil && (reply == "" || IsTransientReply(reply)) {
		return "", err
	}
	if len(v.Elems) != 2 {
		return "", nil
	}
	return v.Elems[1].Str, nil
}

// IsKeyChanged reports whether an error reply to a read says that the key is gone, or has another type or other groups.
func IsKeyChanged(reply string) bool {
	code, _, _ := strings.Cut(strings.TrimPrefix(reply, "ERR "), " ") // time series commands put ERR before WRONGTYPE
	return code == "WRONGTYPE" || code == "NOGROUP" || strings.HasPrefix(reply, "ERR no such key") || strings.HasPrefix(reply, "ERR TSDB: the key") ||
		strings.Contains(reply, "wrong Redis type")
}

// Milliseconds returns the Unix time in a reply of TIME, or 0.
func Milliseconds(time resp.Value) int64 {
	if len(time.Elems) != 2 {
		return 0
	}
	return IntegerOf(time.Elems[0])*1000 + IntegerOf(time.Elems[1])/1000
}
