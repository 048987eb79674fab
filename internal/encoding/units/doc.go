// Package units reads the times, durations and sizes that users give to the tools, and formats the times and
// sizes that messages show. Every time that it formats is one word with a zone, and ParseTime reads it back.
//
// Directives do not use this package. They keep the syntax of redis.conf, which package config reads. A size that is
// valid in both means the same number of bytes.
package units
