// Package luadiff compares the script engine with Redis 7.2. It has only tests,
// which run scripts in process through script.Program.Run.
//
// Each line of a file in testdata has a piece of Lua, a tab and the reply of
// Redis. The default tests need only these files. testdata/differences.tsv
// lists the known differences with our reply and the reason; an entry that no
// longer applies fails the test.
//
// With the build tag oracle, the tests check the recorded replies against a real
// server and compare seeded, generated programs. A program that differs is
// reduced before it is reported.
//
//	TIER=3 go test -tags oracle ./internal/script/luadiff -seed 5000 -programs 20000
//
// To add a case, append its code to a file and record the reply:
//
//	go test -tags oracle ./internal/script/luadiff -run Recordings -update
package luadiff
