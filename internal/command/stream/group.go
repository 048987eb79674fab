package stream

import (
	"clusternode/internal/command/core"
	"clusternode/object"
	"clusternode/resp"
)

const (
	errNeedsKey    = "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically."
	errEntriesRead = "ERR value for ENTRIESREAD must be positive or -1"
	errBusyGroup   = "BUSYGROUP Consumer Group name already exists"
)

// noGroupFor is the error of a group that a stream does not have.
func noGroupFor(group, key []byte) string {
	return "NOGROUP No such consumer group '" + resp.Quoted(group) + "' for key name '" + resp.Quoted(key) + "'"
}

// noKeyOrGroup is the error of a key or a group that there is not.
func noKeyOrGroup(key, group []byte) string {
	return "NOGROUP No such key '" + resp.Quoted(key) + "' or consumer group '" + resp.Quoted(group) + "'"
}

// groupEvent reports a change of a group of the command's stream.
func groupEvent(c *core.Ctx, event string) {
	c.ChangedMetadata(&c.Keys[0], 1)
	c.Notify(core.NotifyStream, event, &c.Keys[0])
}

// groupOptions reads the options of XGROUP CREATE and SETID; ok is false after
// an error was replied.
func groupOptions(c *core.Ctx, create bool) (mkStream bool, read int64, ok bool) {
	read = object.UnknownRead
	for i := 5; i < len(c.Args); i++ {
		switch {
		case create && core.EqualFold(c.Args[i], "mkstream"):
			mkStream = true
		case i+1 < len(c.Args) && core.EqualFold(c.Args[i], "entriesread"):
			i++
			if read, ok = core.IntArg(c, c.Args[i]); !ok {
				return false, 0, false
			}
			if read < 0 && read != object.UnknownRead {
				c.W.Error(errEntriesRead)
				return false, 0, false
			}
		default:
			groupSyntax(c)
			return false, 0, false
		}
	}
	return mkStream, read, true
}

func groupSyntax(c *core.Ctx) { c.W.Error(resp.SubcommandSyntax(c.Args[1], containerName(c))) }

// containerName is the name of the container of a subcommand.
func containerName(c *core.Ctx) string {
	if p := c.Spec.Parent(); p != nil {
		return p.Name
	}
	return c.Spec.Name
}

// openGroup opens the stream and the group that an XGROUP subcommand names; ok
// is false after the error that there is none was replied.
func openGroup(c *core.Ctx) (s object.Stream, g object.StreamGroup, ok bool) {
	k := &c.Keys[0]
	s, exists, ok := openStream(c, k)
	if !ok {
		return s, g, false
	}
	if !exists {
		c.W.Error(errNeedsKey)
		return s, g, false
	}
	g, found, err := s.OpenGroup(c.Args[3])
	switch {
	case err != nil:
		c.W.Error(resp.ErrOOM)
		return s, g, false
	case !found:
		c.W.Error(noGroupFor(c.Args[3], k.Bytes))
		return s, g, false
	}
	return s, g, true
}

func xgroupCreate(c *core.Ctx) {
	mkStream, read, ok := groupOptions(c, true)
	if !ok {
		return
	}
	k := &c.Keys[0]
	s, exists, ok := openStream(c, k)
	switch {
	case !ok:
		return
	case !exists && !mkStream:
		c.W.Error(errNeedsKey)
		return
	case len(c.Args) > 8:
		groupSyntax(c)
		return
	}
	var id object.StreamID
	switch {
	case string(c.Args[4]) != "$":
		if id, ok = idArg(c, c.Args[4], 0); !ok {
			return
		}
	case exists:
		id = s.LastID()
	}
	if !exists {
		if s, ok = newStream(c, k); !ok {
			return
		}
	}
	stored := capEntriesRead(c, &s, read)
	created, err := s.CreateGroup(c.Args[3], id, stored)
	if created && err == nil {
		rewriteEntriesRead(c, read, stored)
	}
	switch {
	case err != nil:
		if !exists {
			k.Part.Remove(k.Hash, k.Bytes)
		}
		c.W.Error(resp.ErrOOM)
	case !created:
		c.W.Error(errBusyGroup)
	case exists:
		groupEvent(c, "xgroup-create")
		c.W.OK()
	default:
		c.Changed(k)
		c.Notify(core.NotifyStream, "xgroup-create", k)
		c.W.OK()
	}
}

func xgroupSetID(c *core.Ctx) {
	_, read, ok := groupOptions(c, false)
	if !ok {
		return
	}
	s, g, ok := openGroup(c)
	if !ok {
		return
	}
	if n := len(c.Args); n != 5 && n != 7 {
		groupSyntax(c)
		return
	}
	id := s.LastID()
	if string(c.Args[4]) != "$" {
		if id, ok = parseStreamID(c.Args[4], 0); !ok {
			c.W.Error(errStreamID)
			return
		}
	}
	g.SetLast(id)
	g.SetRead(capEntriesRead(c, &s, read))
	rewriteEntriesRead(c, read, g.Read())
	groupEvent(c, "xgroup-setid")
	c.W.OK()
}

func xgroupDestroy(c *core.Ctx) {
	k := &c.Keys[0]
	s, exists, ok := openStream(c, k)
	switch {
	case !ok:
		return
	case !exists:
		c.W.Error(errNeedsKey)
		return
	}
	was, err := s.DestroyGroup(c.Args[3])
	switch {
	case err != nil:
		c.W.Error(resp.ErrOOM)
	case was:
		groupEvent(c, "xgroup-destroy")
		if k.Part.AwaitsRemoval(k.Bytes) {
			core.MarkReady(c, k) // who reads for the group is told that it is gone
		}
		c.W.Int(1)
	default:
		c.W.Int(0)
	}
}

func xgroupCreateConsumer(c *core.Ctx) {
	_, g, ok := openGroup(c)
	if !ok {
		return
	}
	_, created, err := g.OpenConsumer(c.Args[4], c.Now)
	switch {
	case err != nil:
		c.W.Error(resp.ErrOOM)
	case created:
		groupEvent(c, "xgroup-createconsumer")
		c.W.Int(1)
	default:
		c.W.Int(0)
	}
}

func xgroupDelConsumer(c *core.Ctx) {
	_, g, ok := openGroup(c)
	if !ok {
		return
	}
	pending, was, err := g.DeleteConsumer(c.Args[4])
	switch {
	case err != nil:
		c.W.Error(resp.ErrOOM)
		return
	case was:
		groupEvent(c, "xgroup-delconsumer")
	}
	c.W.Int(int64(pending))
}

// xack acknowledges entries, whose IDs are all looked at first.
func xack(c *core.Ctx) {
	k := &c.Keys[0]
	s, exists, ok := openGroups(c, k)
	if !ok {
		return
	}
	var g object.StreamGroup
	if exists {
		var err error
		if g, exists, err = s.OpenGroup(c.Args[2]); err != nil {
			c.W.Error(resp.ErrOOM)
			return
		}
	}
	if !exists {
		c.W.Int(0)
		return
	}
	ids, ok := idArgs(c, c.Args[3:])
	if !ok {
		return
	}
	n := 0
	for _, id := range ids {
		was, err := g.Acknowledge(id)
		if err != nil && n == 0 {
			c.W.Error(resp.ErrOOM)
			return
		}
		if was {
			n++
		}
	}
	c.ChangedMetadata(&c.Keys[0], n)
	c.W.Int(int64(n))
}
