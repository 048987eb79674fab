package transfer

import (
	"context"

	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/netx"
)

// LibrarySource provides the source code of a node's function libraries.
type LibrarySource interface {
	LibraryCode() [][]byte
}

// copyLibraries loads this node's function libraries on a new shard before its first slots, as add-node does.
// Otherwise FCALL would fail for the keys that move.
func (s *Slots) copyLibraries(target string) error {
	t := s.node.View().Table
	for _, owner := range t.Owned() {
		if t.Node(owner).ID == target {
			return nil
		}
	}
	if s.libraries == nil || len(s.libraries.LibraryCode()) == 0 {
		return nil
	}
	nc, err := s.dial(context.Background(), target, "target")
	if err != nil {
		return err
	}
	defer nc.Close()
	commands := netx.NodeLogin(s.cfg).Commands()
	for _, code := range s.libraries.LibraryCode() {
		commands = append(commands, []string{"FUNCTION", "LOAD", "REPLACE", string(code)})
	}
	for _, words := range commands {
		ctx, cancel := s.timeout.Context(context.Background())
		v, err := nc.Exchange(ctx, netx.AppendCommand(nil, words...))
		cancel()
		if err != nil {
			return errtext.Phrase("Can't copy the function libraries to the target: %s", errtext.Cause(err))
		}
		if v.IsError() {
			return errtext.Phrase("The target refused the function libraries: %s", safetext.HideArguments(v.Str))
		}
	}
	return nil
}
