package families

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
)

// restrictingNode lets everybody in, and lets nobody read undeclared keys.
type restrictingNode struct{ commandtest.FakeNode }

func (*restrictingNode) Login(*core.Ctx, []byte, []byte) bool { return true }
func (*restrictingNode) DefaultUserHasNoPass() bool           { return false }
func (*restrictingNode) ReadsAllKeys(*core.Ctx) bool          { return false }

type unconfirmedNode struct{ restrictingNode }

func (*unconfirmedNode) UserUnconfirmed([]byte) bool { return true }

type wrongLoginNode struct{ restrictingNode }

func (*wrongLoginNode) Login(user, password string) bool { return true }

type wrongUnconfirmedNode struct{ restrictingNode }

func (*wrongUnconfirmedNode) UserUnconfirmed(string) bool { return true }

func TestAccessControlFailsClosed(t *testing.T) {
	for name, tc := range map[string]struct {
		node     core.Node
		access   core.Access
		auth     string
		readsAll bool
	}{
		"Access overrides Node":        {&commandtest.FakeNode{}, &unconfirmedNode{}, "-LOADING", false},
		"nothing is set":               {nil, nil, "-WRONGPASS", false},
		"mismatched Login":             {&wrongLoginNode{}, nil, "-WRONGPASS", false},
		"mismatched UserUnconfirmed":   {&wrongUnconfirmedNode{}, nil, "-WRONGPASS", false},
		"older Node with a password":   {&commandtest.FakeNode{Password: "secret"}, nil, "+OK", true},
		"older Node with users":        {&restrictingNode{}, nil, "+OK", false},
		"older Node with shared users": {&unconfirmedNode{}, nil, "-LOADING", false},
	} {
		t.Run(name, func(t *testing.T) {
			n := commandtest.NewNode(t)
			n.Ctx.Env.Node, n.Ctx.Env.Access = tc.node, tc.access
			assert.Equal(t, tc.auth, strings.Fields(n.Raw("AUTH", "default", "secret"))[0])
			for _, option := range []string{"BY", "GET"} {
				want := "*0\r\n"
				if !tc.readsAll {
					want = "-ERR " + option + " option of SORT denied due to insufficient ACL permissions.\r\n"
				}
				assert.Equal(t, want, n.Raw("SORT", "list", option, "other:*"))
			}
		})
	}
}
