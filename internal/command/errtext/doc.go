// Package errtext holds the errors that package server shares with the packages that do its background work.
//
// Many messages reach clients or the log and must match those of Redis, which begin with a capital letter or end
// with a period. Wording and Phrase mark them as deliberate, so that they are not changed to Go's style for errors.
package errtext
