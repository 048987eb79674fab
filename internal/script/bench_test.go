package script

import (
	"bytes"
	"testing"

	"clusternode/resp"

	"github.com/stretchr/testify/require"
)

func BenchmarkRun(b *testing.B) {
	replies := map[string][]byte{
		"get":   []byte("$5\r\ntoken\r\n"),
		"hmget": []byte("*2\r\n$4\r\n17.5\r\n$13\r\n1700000000000\r\n"),
		"hmset": []byte("+OK\r\n"),
		"del":   []byte(":1\r\n"),
	}
	h := &fakeHost{call: func(args [][]byte) ([]byte, error) { return replies[string(args[0])], nil }}
	keys, args := [][]byte{[]byte("bull:queue:")}, bytes.Fields([]byte("token 100 10 1700000000500"))
	for _, c := range [][2]string{
		{"constant", `return 1`},
		{"unlock", `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0`},
		{"bucket", `
			local capacity, rate, now = tonumber(ARGV[2]), tonumber(ARGV[3]), tonumber(ARGV[4])
			local state = redis.call('hmget', KEYS[1], 'tokens', 'time')
			local tokens, last = tonumber(state[1]) or capacity, tonumber(state[2]) or now
			tokens = math.min(capacity, tokens + math.max(0, now - last) * rate / 1000)
			if tokens >= 1 then tokens = tokens - 1 end
			redis.call('hmset', KEYS[1], 'tokens', tokens, 'time', now)
			redis.call('del', KEYS[1], 60000)
			return {1, tokens}`},
		{"job", `
			local rcall = redis.call
			for id = 1, 10 do
				local function store(key, options)
					local fields = {}
					table.insert(fields, options.name)
					fields[#fields + 1] = options.delay or 0
					rcall('hmset', key .. ':data', unpack(fields))
				end
				store(KEYS[1] .. id, {name = ARGV[1], attempts = 3})
			end`},
		{"loop", `local n = 0 for i = 1, 1000 do n = n + i % 7 end return n`},
		{"arithmetic", `local sum = 0 for i = 1, 1e5 do sum = (sum + i * i) % 1000003 end return sum`},
		{"caught", `return pcall(error, 'x')`},
	} {
		b.Run(c[0], func(b *testing.B) {
			p, err := new(Cache).Load([]byte(c[1]), true)
			require.NoError(b, err)
			w := resp.Writer{Proto: 2}
			b.ReportAllocs()
			for b.Loop() {
				w.Buf = w.Buf[:0]
				p.Run(h, keys, args, &w)
			}
			require.Empty(b, w.LastError)
		})
	}
}
