// Package documents has the commands of RediSearch 1 that write and read a hash through its index: FT.ADD,
// FT.DEL, FT.GET and FT.MGET. They are ordinary commands on the keys that they name. Their writes are
// replicated as HSET and DEL, so replicas of any release understand them.
//
// commands.go has the table and the commands that read and delete, and add.go has FT.ADD.
package documents
