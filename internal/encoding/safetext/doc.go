// Package safetext prepares text from clients, peers and files for output.
//
// Line, Lines and Field escape whatever could start a new record, control a terminal or make the output invalid UTF-8.
// HideCredentials removes passwords that error messages repeat. Callers apply them where the text leaves the process
// (the logger, INFO, metric labels and the command-line tools), so code that builds a message does not have to.
//
// Backslashes are not escaped. Escaping twice therefore changes nothing, and the result cannot be decoded.
package safetext
