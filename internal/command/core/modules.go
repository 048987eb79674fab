package core

import (
	"clusternode/metrics"
	"clusternode/resp"
)

// Module is a Redis module whose commands a registered family has.
type Module struct {
	Name   string
	fields []byte      // of its element in MODULE LIST, which are the same in RESP2 and RESP3
	row    metrics.Row // of INFO modules
}

// Modules lists the modules that RegisterFamily has added.
var Modules []Module

// ReplyModules writes the list of modules, for MODULE LIST and HELLO.
func ReplyModules(c *Ctx) {
	if c.Env.Sentinel {
		c.W.Array(0)
		return
	}
	c.W.Array(len(Modules))
	for i := range Modules {
		c.W.Map(4)
		c.W.Raw(Modules[i].fields)
	}
}

// ModuleRows yields the lines of INFO modules.
func ModuleRows[S any](_ S, yield func(*metrics.Row)) {
	for i := range Modules {
		yield(&Modules[i].row)
	}
}

func newModule(name string, version int) Module {
	none := metrics.Text("[]")
	var w resp.Writer
	w.BulkString("name")
	w.BulkString(name)
	w.BulkString("ver")
	w.Int(int64(version))
	w.BulkString("path")
	w.BulkString("")
	w.BulkString("args")
	w.Array(0)
	return Module{name, w.Buf, metrics.Row{Name: "module", Fields: []metrics.Field{
		{Name: "name", Value: metrics.Text(name)}, {Name: "ver", Value: metrics.Int(int64(version))},
		{Name: "api", Value: metrics.Int(1)}, {Name: "filters", Value: metrics.Int(0)},
		{Name: "usedby", Value: none}, {Name: "using", Value: none}, {Name: "options", Value: none},
	}}}
}
