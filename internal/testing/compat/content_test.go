package compat

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

var databaseLine = regexp.MustCompile(`(?m)^db(\d+):`)

// content lists every key of the servers with its database, type, encoding, expiry time and value. A long value is
// replaced by its SHA-256. It also lists the function libraries, once if the servers agree on them.
func content(t *testing.T, servers ...*testserver.Server) string {
	var lines []string
	for _, s := range servers {
		c := dial(t, s)
		lines = append(lines, c.libraries()...)
		for _, db := range databaseLine.FindAllStringSubmatch(c.do("INFO", "keyspace").Str, -1) {
			c.do("SELECT", db[1])
			for _, key := range texts(c.do("KEYS", "*")) {
				typ := c.do("TYPE", key).Str
				value := c.value(typ, key)
				if len(value) > 600 {
					value = fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(value)))
				}
				if typ != "string" { // no file stores the encoding of a string
					typ += "/" + c.do("OBJECT", "ENCODING", key).Str
				}
				lines = append(lines, fmt.Sprintf("db%s %+q %s %s %s\n", db[1], key, typ, c.do("PEXPIRETIME", key).Str, value))
			}
		}
	}
	slices.Sort(lines)
	return strings.Join(slices.CompactFunc(lines, func(a, b string) bool { return a == b && strings.HasPrefix(a, "library ") }), "")
}

// libraries lists the code of each function library.
func (c client) libraries() (lines []string) {
	v, err := c.conn.Do("FUNCTION", "LIST", "WITHCODE") // the first release replies with an error, which has no elements
	require.NoError(c.t, err)
	for _, library := range v.Elems {
		lines = append(lines, fmt.Sprintf("library %+q\n", library.Elems[len(library.Elems)-1].Str))
	}
	return lines
}

func (c client) value(typ, key string) string {
	switch typ {
	case "list":
		return render(c.do("LRANGE", key, "0", "-1"))
	case "set":
		return fmt.Sprintf("%+q", slices.Sorted(slices.Values(texts(c.do("SMEMBERS", key)))))
	case "zset":
		return render(c.do("ZRANGE", key, "0", "-1", "WITHSCORES"))
	case "hash":
		fields := slices.Sorted(slices.Values(texts(c.do("HKEYS", key))))
		values := c.do(append([]string{"HMGET", key}, fields...)...)
		expiries := c.do(append([]string{"HPEXPIRETIME", key, "FIELDS", strconv.Itoa(len(fields))}, fields...)...)
		return fmt.Sprintf("%+q %s %s", fields, render(values), render(expiries))
	case "stream":
		return render(c.do("XINFO", "STREAM", key, "FULL", "COUNT", "0"))
	case "ReJSON-RL":
		return render(c.do("JSON.GET", key))
	case "MBbloom--":
		return render(c.do("BF.INFO", key)) + render(c.do("BF.MEXISTS", key, "item0", "item29", "absent"))
	case "MBbloomCF":
		return render(c.do("CF.COUNT", key, "item0")) + render(c.do("CF.MEXISTS", key, "item1", "item29", "absent"))
	case "CMSk-TYPE":
		return render(c.do("CMS.INFO", key)) + render(c.do("CMS.QUERY", key, "item0", "item29", "absent"))
	case "TopK-TYPE":
		return render(c.do("TOPK.INFO", key)) + render(c.do("TOPK.LIST", key, "WITHCOUNT"))
	case "TDIS-TYPE":
		return render(c.do("TDIGEST.QUANTILE", key, "0", "0.3", "0.9", "1"))
	case "trietype0":
		return render(c.do("FT.SUGGET", key, "he", "WITHSCORES", "WITHPAYLOADS"))
	case "TSDB-TYPE": // LATEST includes the open bucket of a compaction rule
		return render(c.do("TS.INFO", key)) + render(c.do("TS.RANGE", key, "-", "+", "LATEST"))
	case "array":
		return render(c.do("ARSCAN", key, "0", "9999999"))
	case "vectorset":
		var value string
		for _, element := range texts(c.do("VRANGE", key, "-", "+")) {
			value += element + render(c.do("VEMB", key, element)) + render(c.do("VGETATTR", key, element))
		}
		return value
	default:
		return render(c.do("GET", key))
	}
}

// ignoredFields are the fields of XINFO STREAM and TS.INFO that are computed or that depend on when the commands ran.
var ignoredFields = []string{"radix-tree-keys", "radix-tree-nodes", "lag", "seen-time", "active-time", "memoryUsage"}

func render(v testserver.Value) string {
	if v.Null {
		return "nil"
	}
	if v.Type != '*' {
		return strconv.QuoteToASCII(v.Str)
	}
	var parts []string
	for i := 0; i < len(v.Elems); i++ {
		if slices.Contains(ignoredFields, v.Elems[i].Str) {
			i++
			continue
		}
		parts = append(parts, render(v.Elems[i]))
	}
	return "[" + strings.Join(parts, " ") + "]"
}
