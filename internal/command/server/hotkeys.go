package server

import (
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

const hotkeysFlags = core.Admin | core.NoScript

var hotkeysTips = []string{"request_policy:special"}

// hotkeysSpec is HOTKEYS. Package internal/observe/hotkeys has its handlers.
var hotkeysSpec = &core.Spec{
	Name: "hotkeys", Arity: -2, Traits: trait.NoTenants, Subs: []*core.Spec{
		{Name: "start", Arity: -2, Flags: hotkeysFlags, Tips: hotkeysTips},
		{Name: "stop", Arity: 2, Flags: hotkeysFlags, Tips: hotkeysTips},
		{Name: "get", Arity: 2, Flags: hotkeysFlags,
			Tips: []string{"nondeterministic_output", "request_policy:special", "response_policy:special"}},
		{Name: "reset", Arity: 2, Flags: hotkeysFlags, Tips: hotkeysTips},
		{Name: "help", Arity: 2, Flags: core.HelpFlags, Handler: core.HelpHandler("HOTKEYS",
			"START METRICS <count> [CPU] [NET] [COUNT <k>] [DURATION <seconds>] [SAMPLE <ratio>] [SLOTS <count> <slot> ...]",
			"    Begin to find the <k> keys (default: 10) that use the most time or network bytes.",
			"    SAMPLE measures one in <ratio> commands. SLOTS needs cluster mode.",
			"STOP",
			"    End the measurement and keep its results.",
			"GET",
			"    Return the results so far.",
			"RESET",
			"    Discard the results of a measurement that has ended.",
		)},
	},
}
