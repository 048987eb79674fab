// Package argscan finds keywords and values in the arguments of a command. Its callers word the errors.
//
// A Scanner reads the arguments from left to right, as the search commands do. Find and After look for a keyword at any
// position and ignore unknown arguments, as the time series commands of Redis do.
package argscan
