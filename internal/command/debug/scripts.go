package debug

import (
	"clusternode/internal/command/core"
	"clusternode/resp"
)

// debugDisableDenyScripts is DEBUG SET-DISABLE-DENY-SCRIPTS. What is no number counts as 0.
func debugDisableDenyScripts(c *core.Ctx) {
	n, _ := resp.ParseInt(c.Args[2])
	core.LetScriptsAdminister(&c.Env.Debug, n != 0)
	c.W.OK()
}
