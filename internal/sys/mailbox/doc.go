// Package mailbox passes messages to a reader that is expensive to wake, such as an event loop. Senders never block.
package mailbox
