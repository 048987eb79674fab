// Package allowed finds out which commands a server lets the admin tools use. Managed services withhold PSYNC, CONFIG
// and others, by ACLs, by renaming them, or in a proxy, and each words its refusals differently. A command therefore
// counts as allowed only if it gets the reply that Redis gives.
//
// The probes change no data and no setting. Some have an invalid argument, so they appear in INFO errorstats.
//
// [Probe] describes a source for `cluster sync` and `cluster assess`. [ProbeReads] serves `cluster compare` too.
package allowed
