package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// restrictingNode lets everybody in, and lets nobody read undeclared keys.
type restrictingNode struct{ fakeNode }

func (*restrictingNode) Login(*Ctx, []byte, []byte) bool { return true }
func (*restrictingNode) DefaultUserHasNoPass() bool      { return false }
func (*restrictingNode) ReadsAllKeys(*Ctx) bool          { return false }

type unconfirmedNode struct{ restrictingNode }

func (*unconfirmedNode) UserUnconfirmed([]byte) bool { return true }

type wrongLoginNode struct{ restrictingNode }

func (*wrongLoginNode) Login(user, password string) bool { return true }

type wrongUnconfirmedNode struct{ restrictingNode }

func (*wrongUnconfirmedNode) UserUnconfirmed(string) bool { return true }

func TestAccessControlFailsClosed(t *testing.T) {
	for name, tc := range map[string]struct {
		node     Node
		access   Access
		auth     string
		readsAll bool
	}{
		"Access overrides Node":        {&fakeNode{}, &unconfirmedNode{}, "-LOADING", false},
		"nothing is set":               {nil, nil, "-WRONGPASS", false},
		"mismatched Login":             {&wrongLoginNode{}, nil, "-WRONGPASS", false},
		"mismatched UserUnconfirmed":   {&wrongUnconfirmedNode{}, nil, "-WRONGPASS", false},
		"older Node with a password":   {&fakeNode{password: "secret"}, nil, "+OK", true},
		"older Node with users":        {&restrictingNode{}, nil, "+OK", false},
		"older Node with shared users": {&unconfirmedNode{}, nil, "-LOADING", false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, Families()...)
			n.c.Env.Node, n.c.Env.Access = tc.node, tc.access
			assert.Equal(t, tc.auth, strings.Fields(n.raw("AUTH", "default", "secret"))[0])
			for _, option := range []string{"BY", "GET"} {
				want := "*0\r\n"
				if !tc.readsAll {
					want = "-ERR " + option + " option of SORT denied due to insufficient ACL permissions.\r\n"
				}
				assert.Equal(t, want, n.raw("SORT", "list", option, "other:*"))
			}
		})
	}
}
