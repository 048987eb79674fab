package command

import (
	"time"

	"clusternode/internal/command/client"
	"clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	"clusternode/internal/command/hash"
	"clusternode/internal/command/keys"
	"clusternode/internal/command/server"
	"clusternode/keyspace"
	"clusternode/metrics"
	"clusternode/resp"
	"clusternode/slots"
)

// Counted calls [core.Counted].
func Counted(i int, f KeyFlags) KeySpec { return core.Counted(i, f) }

// ModuleRows calls [core.ModuleRows].
func ModuleRows[S any](source S, yield func(*metrics.Row)) { core.ModuleRows(source, yield) }

// NamesKeyspaceEvents calls [core.NamesKeyspaceEvents].
func NamesKeyspaceEvents(name string) bool { return core.NamesKeyspaceEvents(name) }

// NeedsAllNodes calls [core.NeedsAllNodes].
func NeedsAllNodes(spec *Spec) string { return core.NeedsAllNodes(spec) }

// NeedsNodePort calls [core.NeedsNodePort].
func NeedsNodePort(spec *Spec) string { return core.NeedsNodePort(spec) }

// NewTable calls [core.NewTable].
func NewTable(handlers map[string]Handler, families ...[]*Spec) *Table {
	return core.NewTable(handlers, families...)
}

// NumberOfDecimal calls [core.NumberOfDecimal].
func NumberOfDecimal(digits uint64, decimals int, negative bool) Number {
	return core.NumberOfDecimal(digits, decimals, negative)
}

// NumberOfFloat calls [core.NumberOfFloat].
func NumberOfFloat(f float64) Number { return core.NumberOfFloat(f) }

// NumberOfInt calls [core.NumberOfInt].
func NumberOfInt(n int64) Number { return core.NumberOfInt(n) }

// One calls [core.One].
func One(i int, f KeyFlags) KeySpec { return core.One(i, f) }

// ParseMigrate calls [core.ParseMigrate].
func ParseMigrate(args [][]byte) (m MigrateCall, problem string) { return core.ParseMigrate(args) }

// ParseNumber calls [core.ParseNumber].
func ParseNumber(text []byte) (Number, bool) { return core.ParseNumber(text) }

// ParseSlotRanges calls [core.ParseSlotRanges].
func ParseSlotRanges(args [][]byte) (set slots.Set, n int, problem string) {
	return core.ParseSlotRanges(args)
}

// PrefetchKeys calls [core.PrefetchKeys].
func PrefetchKeys(keys []Key) { core.PrefetchKeys(keys) }

// ProxyAsksAllNodes calls [core.ProxyAsksAllNodes].
func ProxyAsksAllNodes(spec *Spec) bool { return core.ProxyAsksAllNodes(spec) }

// ProxyControl calls [core.ProxyControl].
func ProxyControl(args [][]byte) string { return core.ProxyControl(args) }

// ProxyRedirect calls [core.ProxyRedirect].
func ProxyRedirect(v slots.Verdict, slot slots.Slot, to *slots.Node) string {
	return core.ProxyRedirect(v, slot, to)
}

// ProxyRepeats calls [core.ProxyRepeats].
func ProxyRepeats(spec *Spec, refusal string) bool { return core.ProxyRepeats(spec, refusal) }

// ProxyStreamIDs calls [core.ProxyStreamIDs].
func ProxyStreamIDs(spec *Spec, args [][]byte) string { return core.ProxyStreamIDs(spec, args) }

// Range calls [core.Range].
func Range(first, last, step int, f KeyFlags) KeySpec { return core.Range(first, last, step, f) }

// RegisterFamily calls [core.RegisterFamily].
func RegisterFamily(f *Family) { core.RegisterFamily(f) }

// StringEncoding calls [core.StringEncoding].
func StringEncoding(value []byte) keyspace.Encoding { return core.StringEncoding(value) }

// WriteFrame calls [core.WriteFrame].
func WriteFrame(w *resp.Writer, text string) { core.WriteFrame(w, text) }

// OnlyClientIDs calls [client.OnlyClientIDs].
func OnlyClientIDs(args [][]byte) []int64 { return client.OnlyClientIDs(args) }

// ParseClientCaching calls [client.ParseClientCaching].
func ParseClientCaching(args [][]byte, mode TrackingMode) (problem string) {
	return client.ParseClientCaching(args, mode)
}

// ParseClientKill calls [client.ParseClientKill].
func ParseClientKill(args [][]byte, knowsUser func(name []byte) bool) (k ClientKill, problem string) {
	return client.ParseClientKill(args, knowsUser)
}

// ParseClientList calls [client.ParseClientList].
func ParseClientList(args [][]byte) (l ClientList, problem string) {
	return client.ParseClientList(args)
}

// ParseClientPause calls [client.ParseClientPause].
func ParseClientPause(args [][]byte, now int64) (p ClientPause, problem string) {
	return client.ParseClientPause(args, now)
}

// ParseClientTracking calls [client.ParseClientTracking].
func ParseClientTracking(args [][]byte, was TrackingMode, prefixes []string,
	exists func(id int64) bool) (t ClientTracking, problem string) {
	return client.ParseClientTracking(args, was, prefixes, exists)
}

// ParseClientType calls [client.ParseClientType].
func ParseClientType(name []byte) (ClientType, bool) { return client.ParseClientType(name) }

// ParseClientUnblock calls [client.ParseClientUnblock].
func ParseClientUnblock(args [][]byte) (id int64, withError bool, problem string) {
	return client.ParseClientUnblock(args)
}

// ParseFilteredClientList calls [client.ParseFilteredClientList].
func ParseFilteredClientList(args [][]byte, me int64, knowsUser func(name []byte) bool) (ClientList, string) {
	return client.ParseFilteredClientList(args, me, knowsUser)
}

// TrackingFlags calls [client.TrackingFlags].
func TrackingFlags(mode TrackingMode, caching bool) []string {
	return client.TrackingFlags(mode, caching)
}

// ParseMigrateSlots calls [cluster.ParseMigrateSlots].
func ParseMigrateSlots(args [][]byte) (moves []SlotMove, problem string) {
	return cluster.ParseMigrateSlots(args)
}

// ParseMigration calls [cluster.ParseMigration].
func ParseMigration(args [][]byte) (r MigrationRequest, problem string) {
	return cluster.ParseMigration(args)
}

// ScansImportingNode calls [cluster.ScansImportingNode].
func ScansImportingNode(cursor []byte) bool { return cluster.ScansImportingNode(cursor) }

// Families calls [families.All].
func Families() [][]*Spec { return families.All() }

// NewSentinelTable calls [families.NewSentinelTable].
func NewSentinelTable(handlers map[string]Handler) *Table { return families.NewSentinelTable(handlers) }

// CostOfHashes calls [hash.CostOfHashes].
func CostOfHashes(c *Ctx) (nanos int64) { return hash.CostOfHashes(c) }

// IsPayloadRefused calls [keys.IsPayloadRefused].
func IsPayloadRefused(reply string) bool { return keys.IsPayloadRefused(reply) }

// ProxyScanLeaves calls [keys.ProxyScanLeaves].
func ProxyScanLeaves(cursor []byte, t *slots.Table) bool { return keys.ProxyScanLeaves(cursor, t) }

// ProxyScanSlot calls [keys.ProxyScanSlot].
func ProxyScanSlot(cursor []byte) (slots.Slot, bool) { return keys.ProxyScanSlot(cursor) }

// TaggedScanCursor calls [keys.TaggedScanCursor].
func TaggedScanCursor(text []byte, db int) bool { return keys.TaggedScanCursor(text, db) }

// TaggedValueCursor calls [keys.TaggedValueCursor].
func TaggedValueCursor(text []byte) bool { return keys.TaggedValueCursor(text) }

// CommandlogCount calls [server.CommandlogCount].
func CommandlogCount(c *Ctx) (count int64, ok bool) { return server.CommandlogCount(c) }

// MonitorLine calls [server.MonitorLine].
func MonitorLine(now time.Time, db int, client string, args [][]byte) []byte {
	return server.MonitorLine(now, db, client, args)
}

// ParseFailover calls [server.ParseFailover].
func ParseFailover(args [][]byte) (f FailoverCall, problem string) { return server.ParseFailover(args) }

// ParsePrimary calls [server.ParsePrimary].
func ParsePrimary(args [][]byte) (host string, port int, none bool, problem string) {
	return server.ParsePrimary(args)
}

// ParseWait calls [server.ParseWait].
func ParseWait(args [][]byte, now int64) (w WaitFor, problem string) {
	return server.ParseWait(args, now)
}

// ParseWaitAOF calls [server.ParseWaitAOF].
func ParseWaitAOF(args [][]byte, now int64) (w WaitFor, problem string) {
	return server.ParseWaitAOF(args, now)
}

// Redact calls [server.Redact].
func Redact(s *Spec, args [][]byte) [][]byte { return server.Redact(s, args) }

// SlowlogCount calls [server.SlowlogCount].
func SlowlogCount(c *Ctx) (count int64, ok bool) { return server.SlowlogCount(c) }

// ZeroOrOne calls [server.ZeroOrOne].
func ZeroOrOne(arg []byte) (n int64, problem string) { return server.ZeroOrOne(arg) }
