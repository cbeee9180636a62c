package storetest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/model/token"
	"jeton/store/records"
	"jeton/store/tokens"
)

const Worker = "apps/worker"

// Role puts a native role with cluster privileges.
func (n *Node) Role(name string, cluster ...string) {
	n.World.T.Helper()
	text := fmt.Sprintf(`{"cluster":["%s"]}`, strings.Join(cluster, `","`))
	if _, _, err := n.AsNode().Propose(n.World.T.Context(), &fsm.PutRole{Role: fsm.Role{Name: name, Descriptor: []byte(text)}}); err != nil {
		n.World.T.Fatal(err)
	}
}

// User creates a native user and returns its identity.
func (n *Node) User(name string, roles ...string) auth.Identity {
	n.World.T.Helper()
	n.Propose(&fsm.PutUser{User: fsm.User{Name: name, ID: "id of " + name, Password: fsm.Sensitive(Hashed(n.World, "secret of "+name).Text()), Roles: roles}})
	return n.ExpectAccepted(Basic(name, "secret of "+name))
}

// PutWorker puts apps/worker.
func (n *Node) PutWorker(enabled bool, roles ...string) (created bool) {
	n.World.T.Helper()
	created, err := n.PutServiceAccount(n.World.T.Context(), Elastic, "apps", "worker", records.AccountSettings{Roles: roles, Enabled: enabled})
	if err != nil {
		n.World.T.Fatal(err)
	}
	return created
}

// CreateOwn makes an index-backed token of apps/worker.
func (n *Node) CreateOwn(name string, o tokens.TokenOptions) token.Bearer {
	n.World.T.Helper()
	created, err := n.CreateServiceToken(n.World.T.Context(), Elastic, "apps", "worker", name, o)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return n.World.BearerOf(created)
}

// ThreeNodes is a founded cluster with the role watcher.
func ThreeNodes(t *testing.T) (here, there, elsewhere *Node) {
	t.Helper()
	w := NewWorld(t)
	here, there, elsewhere = w.AddNode(), w.AddNode(), w.AddNode()
	here.Bootstrap()
	here.Role("watcher", "monitor")
	return here, there, elsewhere
}

func Second[T any](_ T, err error) error { return err }

// TokenOf creates an account, and returns the header of its token.
func (n *Node) TokenOf(t *testing.T, principal string) string {
	t.Helper()
	namespace, name, _ := strings.Cut(principal, "/")
	_, err := n.PutServiceAccount(t.Context(), Elastic, namespace, name, records.AccountSettings{Enabled: true})
	ExpectPermitted(t, err)
	created, err := n.CreateServiceToken(t.Context(), Elastic, namespace, name, "t", tokens.TokenOptions{})
	ExpectPermitted(t, err)
	return "Bearer " + created.Value
}

func Requires(kind auth.GatewayConditionKind, values ...string) auth.GatewayRequirement {
	return auth.GatewayRequirement{Conditions: []auth.GatewayCondition{{Kind: kind, Values: values}}}
}

func Numbered(format string, count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprintf(format, i))
	}
	return names
}

func (n *Node) DryRun(who auth.Identity) *records.Rehearsal {
	n.World.T.Helper()
	r, err := n.Rehearse(n.World.T.Context(), who)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return r
}

const OrdersName = "shop/orders"

func ServiceSettings(t testing.TB, text string) *service.Service {
	t.Helper()
	settings := &service.Service{Mode: service.Enforce}
	if err := json.Unmarshal([]byte(text), settings); err != nil {
		t.Fatal(err)
	}
	return settings
}

func (n *Node) ServiceAs(who auth.Identity, name, text string) error {
	_, _, err := n.Put(n.World.T.Context(), who, resource.Services, resource.Services.Split(name), ServiceSettings(n.World.T, text))
	return err
}

func (n *Node) PutService(name, text string) {
	n.World.T.Helper()
	if err := n.ServiceAs(Elastic, name, text); err != nil {
		n.World.T.Fatal(err)
	}
}
