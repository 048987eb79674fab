// Package assess finds out whether a running server or cluster can move to clusternode, for `cluster assess` and for the
// warnings of `cluster sync`. It only reads from the source, and its results contain no values.
//
// [Assess] returns a [Report] (report.go), and [Warnings] its findings from a short scan. Whatever the source withholds
// becomes a [Gap] in the report, and not an error.
//
// source.go reads INFO from the primaries. commands.go, settings.go and features.go compare what is in use with this
// program's own tables, and differences.go has the differences that no table describes. placement.go decides whether the
// application needs a pinned tenant, with the help of monitor.go.
//
// # The memory estimate
//
//  1. scan.go asks for the type and the size of every key, at a limited rate. It keeps a sample in which a key's
//     probability is proportional to its size (sample.go), so the sample has all keys that are large enough to matter.
//  2. measure.go reads a bounded part of each sampled value, and stores it in a private server to learn its size here.
//     values.go and values_modules.go have the commands for each type.
//  3. estimate.go scales those sizes to the totals of the scan. If the scan was cut short, it uses the source's
//     used_memory to account for large keys that the scan has missed.
//
// compression.go estimates the saving of value-compression from the same sample.
//
// plan.go derives the size of the new cluster, and the commands for the move.
package assess
