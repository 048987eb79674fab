package server

import "clusternode/internal/command/core"

const commandlogType = "type(SLOW|LARGE-REQUEST|LARGE-REPLY)"

func init() { core.Document("server", observeDocs) }

// observeDocs documents ObserveSpecs.
var observeDocs = map[string]core.DocEntry{
	"commandlog":        {Since: "8.1.0", Complexity: "depends on the subcommand", Summary: "Inspects and resets the logs of slow and large commands."},
	"commandlog|get":    {Since: "8.1.0", Complexity: "O(N), N the entries returned", Summary: "The latest entries of a command log.", Args: "count:int " + commandlogType},
	"commandlog|help":   {Since: "8.1.0", Summary: "Describes the subcommands."},
	"commandlog|len":    {Since: "8.1.0", Summary: "The number of entries in a command log.", Args: commandlogType},
	"commandlog|reset":  {Since: "8.1.0", Complexity: "O(N), N the entries", Summary: "Clears a command log.", Args: commandlogType},
	"hotkeys":           {Since: "8.6.0", Complexity: "depends on the subcommand", Summary: "Finds the keys that use the most time or network bytes."},
	"hotkeys|get":       {Since: "8.6.0", Complexity: "O(K), K the keys returned", Summary: "The results of hot key tracking."},
	"hotkeys|help":      {Since: "8.6.1", Summary: "Describes the subcommands."},
	"hotkeys|reset":     {Since: "8.6.0", Summary: "Discards the results of hot key tracking."},
	"hotkeys|start":     {Since: "8.6.0", Summary: "Starts hot key tracking.", Args: "METRICS=metrics{count:int [CPU] [NET]} [COUNT=k:int] [DURATION=seconds:int] [SAMPLE=ratio:int] [SLOTS=slots{count:int slot:int...}]"},
	"hotkeys|stop":      {Since: "8.6.0", Summary: "Stops hot key tracking and keeps its results."},
	"latency":           {Since: "2.8.13", Complexity: "depends on the subcommand", Summary: "Inspects the latency monitor."},
	"latency|doctor":    {Since: "2.8.13", Summary: "A report of the latency spikes and what may help."},
	"latency|graph":     {Since: "2.8.13", Summary: "An ASCII graph of the latency spikes of an event.", Args: "event"},
	"latency|help":      {Since: "2.8.13", Summary: "Describes the subcommands."},
	"latency|histogram": {Since: "7.0.0", Complexity: "O(N), N the commands with latency data", Summary: "Cumulative latency histograms per command.", Args: "[command...]"},
	"latency|history":   {Since: "2.8.13", Summary: "The latency spikes of an event.", Args: "event"},
	"latency|latest":    {Since: "2.8.13", Summary: "The last latency spike of every event."},
	"latency|reset":     {Since: "2.8.13", Summary: "Clears the recorded latency spikes of some or all events.", Args: "[event...]"},
	"lolwut":            {Since: "5.0.0", Complexity: core.NoComplexity, Summary: "Draws a picture and names the version.", Args: "[VERSION=version:int]"},
	"monitor":           {Since: "1.0.0", Complexity: core.NoComplexity, Summary: "Shows every command that the server runs from now on."},
	"slowlog":           {Since: "2.2.12", Complexity: "depends on the subcommand", Summary: "Inspects and resets the slow log."},
	"slowlog|get":       {Since: "2.2.12", Complexity: "O(N), N the entries returned", Summary: "The latest slow log entries.", History: []string{"4.0.0 the client's address and name"}, Args: "[options{count:int [WITHUSER]}]"},
	"slowlog|help":      {Since: "6.2.0", Summary: "Describes the subcommands."},
	"slowlog|len":       {Since: "2.2.12", Summary: "The number of slow log entries."},
	"slowlog|reset":     {Since: "2.2.12", Complexity: "O(N), N the entries", Summary: "Clears the slow log."},
}
