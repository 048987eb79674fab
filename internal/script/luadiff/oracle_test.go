//go:build oracle

package luadiff

import (
	_ "embed"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

var (
	update    = flag.Bool("update", false, "record the replies of Redis in testdata")
	firstSeed = flag.Uint64("seed", 0, "seed of the first generated program")
	programs  = flag.Uint64("programs", 2000, "number of generated programs per grammar")
)

// startRedis returns an evaluator that uses a new Redis 7.2 server.
func startRedis(t *testing.T) evaluator {
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	server := testserver.Start(t, bin, testserver.Options{Args: []string{"--enable-debug-command", "yes", "--locale-collate", "C"}})
	_, err = server.Do("DEBUG", "SET-DISABLE-DENY-SCRIPTS", "1") // for DEBUG PROTOCOL
	require.NoError(t, err)
	conns := map[int]*testserver.Conn{}
	for _, proto := range []int{2, 3} {
		conns[proto], err = testserver.Dial(server.Addr)
		require.NoError(t, err)
		t.Cleanup(func() { conns[proto].Close() })
	}
	_, err = conns[3].Do("HELLO", "3")
	require.NoError(t, err)
	calls := 0
	return func(body string, proto int) string {
		if calls++; calls%1000 == 0 { // Redis 7.2 never evicts scripts.
			_, err := server.Do("SCRIPT", "FLUSH")
			require.NoError(t, err)
		}
		reply, err := conns[proto].Do("EVAL", body, "1", "k", "a", "12")
		require.NoError(t, err, body)
		return render(reply)
	}
}

func TestRecordingsMatchRedis(t *testing.T) {
	for file, run := range suites {
		evalRedis := startRedis(t)
		lines := readLines(t, file)
		for i, line := range lines {
			code, recorded, ok := parseCase(line)
			if !ok {
				continue
			}
			reply := run(evalRedis, code)
			if reply != recorded && !*update {
				t.Errorf("%s:%d: %s\nrecorded: %s\nRedis:    %s", file, i+1, code, recorded, reply)
			}
			lines[i] = code + "\t" + reply
		}
		if *update {
			require.NoError(t, os.WriteFile(filepath.Join("testdata", file), []byte(strings.Join(lines, "\n")+"\n"), 0o644))
		}
	}
}

func TestGeneratedPrograms(t *testing.T) {
	testrun.Tier3(t)
	grammars := map[string]probe{
		"language": trace, "jumps": trace, "library": values, "codecs": values, "tables": values, "replies": replies, "errors": replies,
	}
	for name, run := range grammars {
		t.Run(name, func(t *testing.T) { compareGenerated(t, readGrammar(t, name+".grammar"), run) })
	}
}

const (
	compileError = "-ERR Error compiling"
	maxReports   = 10
)

func compareGenerated(t *testing.T, g grammar, run probe) {
	evalRedis := startRedis(t)
	reports, completed := 0, uint64(0)
	for seed := *firstSeed; seed < *firstSeed+*programs; seed++ {
		program := g.generate(seed)
		code := program.String()
		want := run(evalRedis, code)
		require.NotContains(t, want, compileError, code)
		if !strings.HasPrefix(want, "-") {
			completed++
		}
		if run(evalOurs, code) == want {
			continue
		}
		g.reduce(program, func() bool {
			reply := run(evalRedis, program.String())
			return !strings.HasPrefix(reply, compileError) && reply != run(evalOurs, program.String())
		})
		code = program.String()
		t.Errorf("seed %d: %s\nRedis: %s\nours:  %s", seed, code, run(evalRedis, code), run(evalOurs, code))
		if reports++; reports == maxReports {
			return
		}
	}
	t.Logf("%d of %d programs ran to their end", completed, *programs)
	require.GreaterOrEqual(t, completed, *programs/3, "the grammar produces too many errors")
}

// trace runs a program in frame.lua. In the code, CONSTANTS stands for so many
// constants that the following ones no longer fit in the operand of an instruction.
func trace(eval evaluator, code string) string {
	var constants []byte
	for i := range 245 {
		constants = fmt.Appendf(constants, "%d,", 1000+i)
	}
	code = strings.ReplaceAll(code, "CONSTANTS", "id{"+string(constants)+"};")
	return eval(strings.Replace(traceFrame, "--[[program]]", code, 1), 2)
}

//go:embed testdata/frame.lua
var traceFrame string
