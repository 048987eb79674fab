//go:build release

package compat

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// farFuture is a time in the year 2200, in Unix milliseconds.
const farFuture = "7258118400123"

// fill writes keys of every type and encoding. Their names begin with prefix.
func (c client) fill(prefix string) {
	run := func(format string, args ...any) {
		c.do(strings.Fields(strings.ReplaceAll(fmt.Sprintf(format, args...), "@", prefix))...)
	}
	noise := make([]byte, 17000) // incompressible, and needs a 32-bit length
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	c.do("MSET", prefix+"empty", "", prefix+"binary\x00\xff\r\n", "\x00\xfe\r\n", prefix+"noise", string(noise), prefix+"lzf", strings.Repeat("abc", 100))
	run("MSET @int8 -7 @int16 30000 @int32 -2000000000 @int64 9223372036854775807 @padded 007 @text hello")
	run("SETBIT @bitmap 100 1")
	run("PFADD @hll a b c")
	run("GEOADD @geo 13.4 52.5 berlin -0.1 51.5 london")
	run("RPUSH @list a -1 5000 70000 9000000 5000000000 a")
	run("RPUSH @list:big %s %s", series("item%d", 300), strings.Repeat("x", 9000))
	run("SADD @set a b 1")
	run("SADD @set:int16 1 -2")
	run("SADD @set:int32 1 70000")
	run("SADD @set:int64 1 -5000000000")
	run("SADD @set:big %s", series("m%d", 200))
	run("ZADD @zset -inf low 0.1 a 3 b 1e100 c inf high")
	run("ZADD @zset:big -inf low %s", series("%d.25 m%[1]d", 200))
	run("HSET @hash a 1 b text")
	run("HSET @hash:big long %s %s", strings.Repeat("x", 100), series("f%d v%[1]d", 50))

	for i := 1; i <= 120; i++ {
		run("XADD @stream %d-1 f%d %[1]d", i, i%2)
	}
	run("XGROUP CREATE @stream readers 0")
	run("XGROUP CREATE @stream idle $")
	run("XREADGROUP GROUP readers alice COUNT 3 STREAMS @stream >")
	run("XACK @stream readers 1-1")
	run("XCLAIM @stream readers alice 0 2-1 TIME 1700000000000")
	run("XCLAIM @stream readers bob 0 3-1 TIME 1700000000001 RETRYCOUNT 7")
	run("XGROUP SETID @stream readers 3-1 ENTRIESREAD 3")
	run("XGROUP CREATECONSUMER @stream readers carol")
	run("XDEL @stream 50-1")
	run("XADD @stream:empty MAXLEN 0 5-5 f v")

	run("MULTI")
	for _, key := range []string{"text", "list", "set:big", "zset", "hash:big", "stream"} {
		run("PEXPIREAT @%s %s", key, farFuture)
	}
	run("EXEC")
}

// fillFieldTTLs writes hashes with field TTLs, which need RDB version 12.
func (c client) fillFieldTTLs(prefix string) {
	for _, size := range []int{1, 100} {
		key := fmt.Sprint(prefix, "hash:ttl:", size)
		c.do("HSET", key, "a", strings.Repeat("x", size), "b", "2", "c", "3")
		c.do("HPEXPIREAT", key, farFuture, "FIELDS", "1", "a")
		c.do("HPEXPIREAT", key, "7258118500456", "FIELDS", "1", "c")
	}
}

// fillExtendedStream writes a stream that needs RDB version 14. Its IDs are in the future, so its idempotency records do not expire.
func (c client) fillExtendedStream(prefix string) {
	for _, command := range []string{
		"XADD @ " + farFuture + "-1 f v", "XCFGSET @ IDMP-DURATION 500 IDMP-MAXSIZE 7", "XADD @ IDMP p1 i1 * f v", "XADD @ IDMPAUTO p2 * f w",
		"XGROUP CREATE @ g 0", "XREADGROUP GROUP g alice COUNT 2 STREAMS @ >", "XNACK @ g FAIL IDS 1 " + farFuture + "-1",
		"XCLAIM @ g alice 0 " + farFuture + "-2 TIME 1700000000000", "XGROUP SETID @ g " + farFuture + "-2 ENTRIESREAD 2",
	} {
		c.do(strings.Fields(strings.ReplaceAll(command, "@", prefix+"stream:extended"))...)
	}
}

// fillNewTypes writes JSON documents, Bloom filters, vector sets and arrays.
func (c client) fillNewTypes(prefix string) {
	commands := []string{
		`JSON.SET @json $ {"text":"é","list":[1,-2.5,null,true],"object":{}}`, `JSON.ARRAPPEND @json $.list "end"`,
		"JSON.SET @json:big $ [" + strings.ReplaceAll(series(`{"n":%d},`, 400), " ", "") + "0]",
		"BF.ADD @bloom item0", "BF.RESERVE @bloom:scaled 0.001 10", "BF.MADD @bloom:scaled " + series("item%d", 30),
		"ARSET @array 0 a 7 1.5", "ARSET @array:sparse 5 near", "ARSET @array:sparse 1000000 " + series("far%d", 200),
		"PEXPIREAT @json " + farFuture,
	}
	for _, quantization := range []string{"NOQUANT", "Q8", "BIN"} {
		for i, vector := range []string{"1 0 0", "0 -2 0", "0 0 4"} {
			commands = append(commands, fmt.Sprintf(`VADD @vectors:%s VALUES 3 %s e%d %[1]s SETATTR {"n":%[3]d}`, quantization, vector, i))
		}
	}
	for _, command := range commands {
		c.do(strings.Fields(strings.ReplaceAll(command, "@", prefix))...)
	}
}

// fillSketches writes cuckoo filters, count-min sketches, top-k, t-digests, suggestion dictionaries and time series.
func (c client) fillSketches(prefix string) {
	for _, command := range []string{
		"CF.RESERVE @cuckoo 8 EXPANSION 2", "CF.INSERT @cuckoo ITEMS item0 " + series("item%d", 30), "CF.DEL @cuckoo item1",
		"CMS.INITBYDIM @cms 20 3", "CMS.INCRBY @cms item0 5 item29 70000",
		"TOPK.RESERVE @topk 3 50 4 0.9", "TOPK.INCRBY @topk a 9 b 5 c 3 d 1",
		"TDIGEST.CREATE @tdigest", "TDIGEST.ADD @tdigest " + series("%d.5", 40),
		"FT.SUGADD @suggestions hello 2 PAYLOAD greeting", "FT.SUGADD @suggestions help 1",
		"TS.CREATE @series CHUNK_SIZE 48 RETENTION 100000 DUPLICATE_POLICY SUM LABELS room hall",
		"TS.CREATE @series:avg ENCODING UNCOMPRESSED", "TS.CREATERULE @series @series:avg AGGREGATION avg 100",
		"TS.MADD " + series("@series 1%02d0 %[1]d.25", 45), "TS.DEL @series 1020 1030",
	} {
		c.do(strings.Fields(strings.ReplaceAll(command, "@", prefix))...)
	}
}

// loadLibrary loads a function library with one function of the same name.
func (c client) loadLibrary(name string) {
	c.do("FUNCTION", "LOAD", fmt.Sprintf("#!lua name=%s\nredis.register_function{function_name='%[1]s', callback=function() return 1 end, flags={'no-writes'}}", name))
}

// series formats the integers below n, separated by spaces.
func series(format string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format+" ", i)
	}
	return b.String()
}
