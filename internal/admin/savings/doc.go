// Package savings estimates how much memory value-compression would save, for assess, memory, restore and sync.
//
// A [Decoder] turns a DUMP payload into a [Value] as a node would store it (decode.go). An [Estimator] keeps a bounded
// sample of those values (estimator.go). It trains a dictionary on one part of each database's sample, and compresses
// the other part by the rules of a node. dump.go reads the values from a server.
//
// Values stay in this package's memory. Only sizes come out.
package savings
