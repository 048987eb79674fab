// Package textfile decodes the text files that users edit: redis.conf,
// nodes.conf and backup.json.
//
// Windows editors and PowerShell add a byte order mark or save UTF-16. Decode
// converts such a file to the bytes that the parsers expect, or names the
// encoding that it cannot read. Any other content is left as it is, valid UTF-8
// or not, because Redis treats passwords and paths as bytes.
package textfile
