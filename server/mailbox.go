package server

// letterKind says what the owner of a connection shall do.
type letterKind uint8

const (
	letterAdopt   letterKind = iota // take over a socket that was accepted
	letterResume                    // the connection's reason to wait has gone
	letterReplies                   // an offloaded command's replies, then resume
	letterBlocked                   // the offloaded command waits for keys now
	letterServed                    // the reply of a command that waited for keys
	letterSynced                    // the reply barrier has advanced
	letterPush                      // a message for the client
	letterFan                       // messages for many clients of the owner
	letterHangUp                    // close the connection
	letterEvict                     // close it for its size
	letterCall                      // run a function on the owner's thread
)

// letter is a message to the owner of a connection.
type letter struct {
	kind letterKind
	c    *conn
	fd   int       // letterAdopt
	from *listener // letterAdopt
	data []byte    // letterReplies, letterServed, letterPush
	wait *blocking // letterBlocked, letterServed
	call func()    // letterCall
	fan  fan       // letterFan
}

// fan yields the messages of one letter with the clients they are for. It runs
// on the thread of the clients' owner; clients that have gone are passed over.
type fan func(yield func(c *conn, data []byte) bool)
