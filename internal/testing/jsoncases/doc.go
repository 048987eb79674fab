// Package jsoncases generates random JSON documents and commands for differential tests.
//
// It avoids the differences from Redis that docs/develop/json.md lists. The cases are the same in every run, so that replies
// can be recorded. After a change of the grammar, run TestJSONMatchesRedis with ORACLE_MODULES set to the directory
// of rejson.so, which records them again.
package jsoncases
