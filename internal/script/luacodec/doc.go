// Package luacodec implements the cjson, cmsgpack, struct and bit libraries for
// Lua scripts, with the results and error messages of Redis 7.2 on x86-64. It
// also has cjson.decode_array_with_array_mt of Redis 8.
//
// Unlike in Redis, the settings of cjson last for one call only, so that a
// script cannot change the results of another: see Codecs.Reset.
//
// Nesting and the number of results are limited by maxStack. Long work calls
// Env.Poll, and output grows only after Env.Reserve. No function calls back
// into Lua, so all encoders of a state share one buffer. The memory limit
// counts only what Lua can reach, so decoders keep unfinished tables on the Lua
// stack and cut strings with Env.Substring.
//
// Package luadiff compares these libraries with Redis.
package luacodec
