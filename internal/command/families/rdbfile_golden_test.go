package families

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testrun"
	"clusternode/rdb"
)

// goldenFiles is where files of real servers lie, each with a text that says
// what the server had in memory: the DEBUG DIGEST, then lines of
//
//	database key type encoding digest expiry
const goldenFiles = "../../../testdata/rdb/"

// goldenText is what a text beside a file says.
type goldenText struct {
	digest string
	keys   []goldenKey
}

// goldenKey is a line of a text. The expiry is that of PEXPIRETIME.
type goldenKey struct{ db, name, kind, encoding, digest, expireAt string }

func readGoldenText(t testing.TB, path string) (g goldenText) {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	for i, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		if i == 0 {
			g.digest = line
			continue
		}
		w := strings.Fields(line)
		g.keys = append(g.keys, goldenKey{w[0], w[1], w[2], w[3], w[4], w[5]})
	}
	return g
}

// eachGoldenFile runs a test for every file of a real server.
func eachGoldenFile(t *testing.T, test func(t *testing.T, name string, file []byte, want goldenText)) {
	paths, err := filepath.Glob(goldenFiles + "*.rdb")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), ".rdb")
		t.Run(name, func(t *testing.T) {
			file, err := os.ReadFile(path)
			require.NoError(t, err)
			test(t, name, file, readGoldenText(t, goldenFiles+name+".txt"))
		})
	}
}

// Files of real servers are read as what the servers had.
func TestGoldenFiles(t *testing.T) {
	testrun.Tier2(t)
	eachGoldenFile(t, func(t *testing.T, name string, file []byte, want goldenText) {
		n := commandtest.NewNode(t)
		n.LoadFile(bytes.NewReader(file))
		require.Equal(t, "+"+want.digest, n.Do("DEBUG", "DIGEST").String())
		for _, k := range want.keys {
			db, err := strconv.Atoi(k.db)
			require.NoError(t, err)
			n.Ctx.C.DB = db
			require.Equal(t, k.kind, n.Do("TYPE", k.name).Str, k.name)
			require.Equal(t, k.digest, n.Do("DEBUG", "DIGEST-VALUE", k.name).Elems[0].Str, k.name)
			require.Equal(t, k.expireAt, n.Do("PEXPIRETIME", k.name).Str, k.name)
			if sets := k.kind == "set" && strings.HasPrefix(name, "redis7"); !sets && k.kind != "list" && k.kind != "string" { // 7.0 has other encodings
				require.Equal(t, k.encoding, n.Do("OBJECT", "ENCODING", k.name).Str, k.name)
			}
		}
		n.Ctx.C.DB = 0

		// What is written of it is the same again.
		again := commandtest.NewNode(t)
		for _, o := range []rdb.FileOptions{{FieldTTLs: true, Compress: true, Checksum: true}, {FieldTTLs: true}} {
			again.LoadFile(bytes.NewReader(writeFile(n, o)))
			require.Equal(t, "+"+want.digest, again.Do("DEBUG", "DIGEST").String())
		}
	})
}

// writeFile writes all data into a file.
func writeFile(n *commandtest.Node, o rdb.FileOptions) []byte {
	var out bytes.Buffer
	w := rdb.NewFileWriter(&out, o)
	require.NoError(n.T, w.Header([]rdb.Aux{{Name: "redis-ver", Value: "7.2.0"}, {Name: "redis-bits", Value: "64"}}))
	n.WriteKeys(w, func(db int) error { return w.SelectDB(db, n.KS.DBSize(db), 0) })
	require.NoError(n.T, w.Close())
	require.Zero(n.T, w.LostTTLs())
	return out.Bytes()
}

// copier writes the items of a file as our writer does.
type copier struct {
	n   *commandtest.Node
	in  *rdb.FileReader
	out bytes.Buffer
	w   *rdb.FileWriter
	aux []rdb.Aux // collected until something else comes
	db  int
}

// item copies one item and returns what it was.
func (c *copier) item() (it rdb.Item, err error) {
	if it, err = c.in.Next(); err != nil {
		return it, err
	}
	if it.Kind == rdb.ItemAux {
		c.aux = append(c.aux, rdb.Aux{Name: string(it.Name), Value: string(it.Text)})
		return it, nil
	}
	if c.aux != nil {
		require.NoError(c.n.T, c.w.Header(c.aux))
		c.aux = nil
	}
	switch it.Kind {
	case rdb.ItemDB:
		c.db = it.DB
	case rdb.ItemResize:
		err = c.w.SelectDB(c.db, int(it.Keys), int(it.Expires))
	case rdb.ItemFunction:
		err = c.w.Function(it.Text)
	case rdb.ItemKey:
		sp := c.n.KS.Part(0, 0).Space()
		v, readErr := c.in.Value(sp, core.RDBLimits(c.n.Ctx.Env))
		require.NoError(c.n.T, readErr)
		err = c.w.Key(rdb.Entry{Key: it.Name, Value: v, Space: sp, ExpireAt: it.ExpireAt, Idle: it.Idle, Freq: it.Freq})
		v.Free(sp)
	}
	require.NoError(c.n.T, err)
	return it, c.w.Flush()
}

// goneTTL is a hash that had times to live of fields: redis-server goes on
// writing it in their form, which we leave with them.
const goneTTL = "hash-ttl-gone"

// What our writer makes of the items of a file is that file, as long as no
// order of a hash table is in it, which has the same length in any order.
func TestFilesAsRealServersWriteThem(t *testing.T) {
	eachGoldenFile(t, func(t *testing.T, name string, file []byte, want goldenText) {
		if strings.Contains(name, "cluster") {
			return // what is said of slots is no item that a writer has
		}
		version, err := strconv.Atoi(string(file[5:9]))
		require.NoError(t, err)
		plain := strings.Contains(name, "plain")
		c := copier{n: commandtest.NewNode(t), in: rdb.NewFileReader(bytes.NewReader(file))}
		c.w = rdb.NewFileWriter(&c.out, rdb.FileOptions{Version: min(version, 11), FieldTTLs: version > 11, Compress: !plain, Checksum: !plain})
		encodings := map[string]string{}
		for _, k := range want.keys {
			encodings[k.db+" "+k.name] = k.encoding
		}
		shorter := int64(0)
		for {
			from, start := c.in.Offset(), c.w.Written()
			it, err := c.item()
			if err == io.EOF {
				break
			}
			require.NoError(t, err)
			enc := encodings[strconv.Itoa(it.DB)+" "+string(it.Name)]
			switch {
			case it.Kind != rdb.ItemKey:
			case string(it.Name) == goneTTL:
				shorter += c.in.Offset() - from - (c.w.Written() - start)
			case enc == "hashtable":
				require.Equal(t, c.in.Offset()-from, c.w.Written()-start, "%s", it.Name)
			default:
				require.Equal(t, file[from:c.in.Offset()], c.out.Bytes()[start:], "%s", it.Name)
			}
		}
		require.NoError(t, c.w.Close())
		require.EqualValues(t, len(file), int64(c.out.Len())+shorter)
	})
}
