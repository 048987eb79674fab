package command

// noComplexity is for commands of which Redis says nothing.
const noComplexity = "-"

const commandlogType = "type(SLOW|LARGE-REQUEST|LARGE-REPLY)"

// observeDocs documents ObserveSpecs.
var observeDocs = map[string]doc{
	"commandlog":        {since: "8.1.0", complexity: "depends on the subcommand", summary: "Inspects and resets the logs of slow and large commands."},
	"commandlog|get":    {since: "8.1.0", complexity: "O(N), N the entries returned", summary: "The latest entries of a command log.", args: "count:int " + commandlogType},
	"commandlog|help":   {since: "8.1.0", summary: "Describes the subcommands."},
	"commandlog|len":    {since: "8.1.0", summary: "The number of entries in a command log.", args: commandlogType},
	"commandlog|reset":  {since: "8.1.0", complexity: "O(N), N the entries", summary: "Clears a command log.", args: commandlogType},
	"hotkeys":           {since: "8.6.0", complexity: "depends on the subcommand", summary: "Finds the keys that use the most time or network bytes."},
	"hotkeys|get":       {since: "8.6.0", complexity: "O(K), K the keys returned", summary: "The results of hot key tracking."},
	"hotkeys|help":      {since: "8.6.1", summary: "Describes the subcommands."},
	"hotkeys|reset":     {since: "8.6.0", summary: "Discards the results of hot key tracking."},
	"hotkeys|start":     {since: "8.6.0", summary: "Starts hot key tracking.", args: "METRICS=metrics{count:int [CPU] [NET]} [COUNT=k:int] [DURATION=seconds:int] [SAMPLE=ratio:int] [SLOTS=slots{count:int slot:int...}]"},
	"hotkeys|stop":      {since: "8.6.0", summary: "Stops hot key tracking and keeps its results."},
	"latency":           {since: "2.8.13", complexity: "depends on the subcommand", summary: "Inspects the latency monitor."},
	"latency|doctor":    {since: "2.8.13", summary: "A report of the latency spikes and what may help."},
	"latency|graph":     {since: "2.8.13", summary: "An ASCII graph of the latency spikes of an event.", args: "event"},
	"latency|help":      {since: "2.8.13", summary: "Describes the subcommands."},
	"latency|histogram": {since: "7.0.0", complexity: "O(N), N the commands with latency data", summary: "Cumulative latency histograms per command.", args: "[command...]"},
	"latency|history":   {since: "2.8.13", summary: "The latency spikes of an event.", args: "event"},
	"latency|latest":    {since: "2.8.13", summary: "The last latency spike of every event."},
	"latency|reset":     {since: "2.8.13", summary: "Clears the recorded latency spikes of some or all events.", args: "[event...]"},
	"lolwut":            {since: "5.0.0", complexity: noComplexity, summary: "Draws a picture and names the version.", args: "[VERSION=version:int]"},
	"monitor":           {since: "1.0.0", complexity: noComplexity, summary: "Shows every command that the server runs from now on."},
	"slowlog":           {since: "2.2.12", complexity: "depends on the subcommand", summary: "Inspects and resets the slow log."},
	"slowlog|get":       {since: "2.2.12", complexity: "O(N), N the entries returned", summary: "The latest slow log entries.", history: []string{"4.0.0 the client's address and name"}, args: "[options{count:int [WITHUSER]}]"},
	"slowlog|help":      {since: "6.2.0", summary: "Describes the subcommands."},
	"slowlog|len":       {since: "2.2.12", summary: "The number of slow log entries."},
	"slowlog|reset":     {since: "2.2.12", complexity: "O(N), N the entries", summary: "Clears the slow log."},
}
