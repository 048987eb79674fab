package debug

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"unsafe"

	"clusternode/internal/command/core"
	"clusternode/internal/listpack"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/resp"
)

func debugObject(c *core.Ctx) {
	core.WithKey(c, c.Args[2], func(k *core.Key) {
		e := k.Part.Find(k.Hash, k.Bytes) // one that has expired can be looked at
		if !e.Exists() {
			c.W.Error(resp.ErrNoSuchKey)
			return
		}
		v := core.ValueOf(e)
		text := fmt.Sprintf("Value at:%p refcount:%d encoding:%s serializedlength:%d lru:%d lru_seconds_idle:%d",
			unsafe.SliceData(e.Value()), core.RefCount(c, e), core.EncodingName(e), rdb.Length(k.Part.Space(), v, core.DumpOptions(c)), e.LRU(), int64(keyspace.LRUIdle(e.LRU(), c.LRUClock())))
		if e.Encoding() == object.EncQuicklist {
			nodes, elements, size := 0, 0, 0
			for n := range rdb.Nodes(k.Part.Space(), v) {
				nodes++
				elements += n.Elements
				size += len(n.Bytes)
			}
			compressed := 0
			if l := object.ListOf(k.Part.Space(), v.Enc, v.Bytes); l.Compresses() {
				compressed = 1
			}
			text += fmt.Sprintf(" ql_nodes:%d ql_avg_node:%.2f ql_listpack_max:%d",
				nodes, float64(elements)/float64(nodes), c.Env.Settings.ListMaxListpackSize.Load())
			text += fmt.Sprintf(" ql_compressed:%d ql_uncompressed_size:%d", compressed, size)
		}
		c.W.SimpleString(text)
	})
}

// debugListpack prints a packed value, on the server's standard output as
// Redis does.
func debugListpack(c *core.Ctx) {
	printValue(c, "listpack", func(e keyspace.Entry) bool {
		return e.Encoding() == object.EncListpack && !e.PackedTable() || e.Encoding() == object.EncListpackEx
	}, func(w io.Writer, k *core.Key, e keyspace.Entry) {
		printListpack(w, e.Value(), true)
	})
}

// debugQuicklist prints a list that is not packed as the nodes that a file has
// for it; with a true third argument also what is in them.
func debugQuicklist(c *core.Ctx) {
	full := len(c.Args) == 4 && string(c.Args[3]) != "0"
	printValue(c, "quicklist", func(e keyspace.Entry) bool {
		return e.Encoding() == object.EncQuicklist
	}, func(w io.Writer, k *core.Key, e keyspace.Entry) {
		i := 0
		for n := range rdb.Nodes(k.Part.Space(), core.ValueOf(e)) {
			fmt.Fprintf(w, "{node %d: elements %d, bytes %d, plain %t}\n", i, n.Elements, len(n.Bytes), n.Plain)
			if full && n.Plain {
				fmt.Fprintf(w, "  %q\n", n.Bytes)
			} else if full {
				printListpack(w, n.Bytes, false)
			}
			i++
		}
	})
}

// printValue looks a key up and prints its value if that has the encoding.
func printValue(c *core.Ctx, name string, has func(e keyspace.Entry) bool, show func(w io.Writer, k *core.Key, e keyspace.Entry)) {
	core.WithKey(c, c.Args[2], func(k *core.Key) {
		e := k.Part.Find(k.Hash, k.Bytes)
		switch {
		case !e.Exists():
			c.W.Error(resp.ErrNoSuchKey)
		case !has(e):
			c.W.Error("ERR Not a " + name + " encoded object.")
		default:
			out := bufio.NewWriter(os.Stdout)
			fmt.Fprintf(out, "{%s of %d bytes}\n", e.Encoding(), len(e.Value()))
			show(out, k, e)
			if err := out.Flush(); err != nil {
				c.W.Error("ERR " + err.Error())
				return
			}
			c.W.SimpleString(string(name[0]-'a'+'A') + name[1:] + " structure printed on stdout")
		}
	})
}

// printListpack prints the entries of a listpack.
func printListpack(w io.Writer, lp []byte, head bool) {
	if head {
		fmt.Fprintf(w, "{total bytes %d, elements %d}\n", len(lp), listpack.Len(lp))
	}
	i := 0
	for at := listpack.First(lp); at >= 0; at = listpack.Next(lp, at) {
		v := listpack.Get(lp, at)
		fmt.Fprintf(w, "  {offset %d, index %d, bytes %d, integer %t} %q\n", at, i, listpack.Size(lp, at), v.IsInt, v.Append(nil))
		i++
	}
}
