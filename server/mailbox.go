package server

import "iter"

// messageKind says what the owner of a connection shall do.
type messageKind uint8

const (
	messageAdopt     messageKind = iota // take over a socket that was accepted
	messageResume                       // a reason for which the connection was parked has ended
	messageReadBusy                     // a busy script has ended a read's wait for the queue of this replica
	messageReplies                      // an offloaded command's replies, then resume
	messageBlocked                      // the offloaded command waits for keys now
	messageServed                       // the reply of a command that waited for keys
	messageSynced                       // the reply barrier has advanced
	messagePush                         // a message for the client
	messageFan                          // messages for many clients of the owner
	messageHangUp                       // close the connection
	messageClose                        // close it after its replies
	messageEvict                        // close it for its size
	messageFlushLink                    // a proxy link has frames to send
	messageDrain                        // the node shuts down; see drainer.step
	messageCall                         // run a function on the owner's thread
)

// message is a request to the owner of a connection.
type message struct {
	kind   messageKind
	reason parkReason // messageResume
	c      *conn
	fd     int       // messageAdopt
	from   *listener // messageAdopt
	data   []byte    // messageReplies, messageServed, messagePush
	wait   *blocking // messageBlocked, messageServed
	call   func()    // messageCall; for messageDrain, it reports that the connection is drained
	fan    fan       // messageFan

	needs knownOffset // messageReplies
}

// fan yields the pushes of one message with the clients they are for. It runs
// on the thread of the clients' owner; clients that have gone are passed over.
type fan = iter.Seq2[*conn, []byte]
