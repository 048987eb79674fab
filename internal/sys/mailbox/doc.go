// Package mailbox passes messages to a reader that is expensive to wake, such as an event loop. Senders never block, and
// the reader is woken once for all messages that arrive until it takes them. A sender with many messages can Leave each
// of them, and Wake at the end.
//
// All methods may be called from any goroutine, but only one reader may use the result of Take at a time.
package mailbox
