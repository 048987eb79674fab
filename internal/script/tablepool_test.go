package script

import (
	"runtime"
	"testing"
	"weak"

	"github.com/stretchr/testify/assert"
)

func TestReusedTablesAreEmpty(t *testing.T) {
	const create = `local all = {redis.call('*0\r\n'), cjson.decode('{}'), cjson.decode('[]'), cmsgpack.unpack('\128')} `
	for _, change := range []string{
		`t[1], t[3], t.a = 'x', 'y', 'z'`,
		`t[true], t[0.5] = 1, 2`,
		`t.a = 1 t.a = nil`,
		`for i = 1, 100 do t[i], t['k' .. i] = i, i end`,
		`setmetatable(t, {__index = function() return 1 end})`,
		`t[1] = 1 error('x')`,
	} {
		evalText(create + `for _, t in ipairs(all) do ` + change + ` end`)
		assert.Equal(t, ":4\r\n", evalText(create+`
			for _, t in ipairs(all) do
				assert(next(t) == nil and #t == 0 and t[3] == nil and t.a == nil and t[true] == nil and not getmetatable(t))
				t[2] = 0 t.b = 1 t.a = 2
				assert(cjson.encode(t) == '{"2":0,"b":1,"a":2}')
			end
			return #all`), change)
	}
}

func TestLibraryKeepsRepliesBetweenCalls(t *testing.T) {
	f := loadFunctions(t, `local kept = {}
		redis.register_function('f', function()
			kept[#kept + 1] = redis.call('*2\r\n$1\r\n' .. #kept .. '\r\n:' .. #kept + 1000 .. '\r\n')
			return kept
		end)`)[0]
	fcallText(f, &fakeHost{})
	assert.Equal(t, "*2\r\n*2\r\n$1\r\n0\r\n:1000\r\n*2\r\n$1\r\n1\r\n:1001\r\n", fcallText(f, &fakeHost{}))
}

func TestPoolKeepsNothingThatTheMemoryLimitMisses(t *testing.T) {
	v := newEvalVM()
	v.host = &fakeHost{}
	dropped := weak.Make(v.createTable(1, 1))
	v.measure()
	runtime.GC()
	assert.Nil(t, dropped.Value())
	runtime.KeepAlive(v)
}
