package command

import "clusternode/resp"

// debugDisableDenyScripts is DEBUG SET-DISABLE-DENY-SCRIPTS. What is no number counts as 0.
func debugDisableDenyScripts(c *Ctx) {
	n, _ := resp.ParseInt(c.Args[2])
	c.Env.Debug.scriptsMayAdminister.Store(n != 0)
	c.W.OK()
}

// AllowsInScript reports whether a script may call a NoScript command. A script runs on its client's connection, so
// commands that change the connection, run other commands or replace the dataset stay forbidden.
func (d *DebugState) AllowsInScript(spec *Spec) bool {
	if !d.scriptsMayAdminister.Load() {
		return false
	}
	root := spec
	if p := spec.Parent(); p != nil {
		root = p
	}
	switch root.Name {
	case "debug":
		return spec.Name != "reload" && spec.Name != "loadaof"
	case "client":
		return spec.Name == "id" || spec.Name == "getname"
	case "config", "latency", "role":
		return true
	}
	return false
}
