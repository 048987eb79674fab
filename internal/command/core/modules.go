package core

import "clusternode/metrics"

// Module is a Redis module whose commands a registered family has.
type Module struct {
	Name    string
	version int
	row     metrics.Row // of INFO modules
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
	for _, m := range Modules {
		c.W.Map(4)
		c.W.BulkString("name")
		c.W.BulkString(m.Name)
		c.W.BulkString("ver")
		c.W.Int(int64(m.version))
		c.W.BulkString("path")
		c.W.BulkString("")
		c.W.BulkString("args")
		c.W.Array(0)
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
	return Module{name, version, metrics.Row{Name: "module", Fields: []metrics.Field{
		{Name: "name", Value: metrics.Text(name)}, {Name: "ver", Value: metrics.Int(int64(version))},
		{Name: "api", Value: metrics.Int(1)}, {Name: "filters", Value: metrics.Int(0)},
		{Name: "usedby", Value: none}, {Name: "using", Value: none}, {Name: "options", Value: none},
	}}}
}
