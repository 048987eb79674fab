// Package testrun sets which tests run, how many run at the same time and how often they repeat their work.
//
// Tier2 and Tier3 leave a test to .ci/run or to `.ci/run --all`. CONTRIBUTING.md says how to choose.
// A package whose tests mostly wait calls Main from its TestMain, so that a plain `go test` overlaps them even on two cores.
// A package that runs servers in its own process wraps its tests in WithLoops.
// A test that repeats one check with more seeds or iterations takes the number from Count. `make soak` sets SOAK=1, which selects
// the larger numbers. Distinct scenarios never depend on Count.
// SkipRace keeps a long test that cannot find a data race from running again under the race detector.
// NoHelper makes assertions cheap in a loop that runs many thousand times.
package testrun
