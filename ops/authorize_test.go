package ops

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/servicetest"
	"jeton/model/token"
	"jeton/security"
)

// useCases calls every use case with arguments that each of them would refuse,
// or could not carry out.
var useCases = []struct {
	name      string
	action    string
	grantedBy []string
	call      func(context.Context, *Service, security.Identity) error
}{
	{
		"Info", "cluster:monitor/main",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.Info(ctx, who)
			return err
		},
	},
	{
		"Nodes", "cluster:monitor/nodes/info",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.Nodes(ctx, who)
			return err
		},
	},
	{
		"Health", "cluster:monitor/health",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.Health(ctx, who)
			return err
		},
	},
	{
		"CAStatus", "cluster:monitor/jeton/ca",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.CAStatus(ctx, who)
			return err
		},
	},
	{
		"RotateCA", "cluster:admin/jeton/ca/rotate",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error { return s.RotateCA(ctx, who, false) },
	},
	{
		"ClusterSettings", "cluster:monitor/settings",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.ClusterSettings(ctx, who)
			return err
		},
	},
	{
		"PutClusterSettings", "cluster:admin/settings/update",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.PutClusterSettings(ctx, who, texts("auth.lease=-1"))
			return err
		},
	},
	{
		"Metrics", "cluster:monitor/jeton/metrics",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error { return s.Metrics(ctx, who) },
	},
	{
		"TransferLeadership", "cluster:admin/jeton/leadership/transfer",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			return s.TransferLeadership(ctx, who, "no such node")
		},
	},
	{
		"ConfirmTime", "cluster:admin/jeton/time/confirm",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.ConfirmTime(ctx, who, s.now())
			return err
		},
	},
	{
		"VerifyNodes", "cluster:admin/jeton/nodes/verify",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.VerifyNodes(ctx, who)
			return err
		},
	},
	{
		"RemoveNode", "cluster:admin/jeton/node/remove",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			return s.RemoveNode(ctx, who, "no such node")
		},
	},
	{
		"PromoteNode", "cluster:admin/jeton/node/promote",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			return s.PromoteNode(ctx, who, "no such node")
		},
	},
	{
		"DemoteNode", "cluster:admin/jeton/node/demote",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			return s.DemoteNode(ctx, who, "no such node")
		},
	},
	{
		"Leave", "cluster:admin/jeton/node/leave",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error { return s.Leave(ctx, who) },
	},
	{
		"CreateJoinToken", "cluster:admin/jeton/join_token/create",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.CreateJoinToken(ctx, who, -1)
			return err
		},
	},
	{
		"SaveBackup", "cluster:admin/jeton/backup/save",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.SaveBackup(ctx, who, token.Secret{})
			return err
		},
	},
	{
		"RestoreBackup", "cluster:admin/jeton/backup/restore",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.RestoreBackup(ctx, who, RestoreRequest{Body: strings.NewReader("")})
			return err
		},
	},
	{
		"LastRestore", "cluster:admin/jeton/backup/restore",
		[]string{"manage", "all"},
		func(ctx context.Context, s *Service, who security.Identity) error {
			_, err := s.LastRestore(ctx, who, "")
			return err
		},
	},
}

func expectDenied(t *testing.T, err error, want security.PermissionError) {
	t.Helper()
	if got, ok := errors.AsType[*security.PermissionError](err); !ok || !reflect.DeepEqual(*got, want) {
		t.Errorf("%#v, want %#v", err, want)
	}
}

func TestAuthorisationComesFirst(t *testing.T) {
	for _, u := range useCases {
		t.Run(u.name, func(t *testing.T) {
			n := oneNode(t)
			expectDenied(t, u.call(t.Context(), n.Service, nobody), security.PermissionError{
				Action: u.action, Caller: nobody, GrantedBy: u.grantedBy,
			})
			n.Log.ExpectTrips(0, 0)
			if n.Peers.Asked.Load() != 0 || len(n.Peers.Removed)+len(n.Peers.Leadership) != 0 {
				t.Error("other nodes were asked")
			}
		})
	}
}

func TestTheFleetServerMayOnlyMonitor(t *testing.T) {
	monitor := []string{"Info", "Nodes", "Health", "CAStatus", "ClusterSettings", "Metrics"}
	n := oneNode(t)
	who, err := n.security.Authenticate(t.Context(), "Bearer "+n.createToken("token1"), "")
	n.must(err)
	for _, u := range useCases {
		err := u.call(t.Context(), n.Service, who)
		_, denied := errors.AsType[*security.PermissionError](err)
		if may := slices.Contains(monitor, u.name); may && err != nil || !may && !denied {
			t.Errorf("%s: %v", u.name, err)
		}
	}
}

// Methods that take no identity, with the reason why clients cannot misuse them.
var withoutIdentity = map[string]string{
	"Freshness":            "/readyz is open, and this names nobody",
	"Resilience":           "/readyz is open, and this names nobody",
	"VoterStatus":          "/readyz is open; names of nodes only, asked for once in a second",
	"CACertificates":       "a certificate is public",
	"LoginInfo":            "a command asks before it sends its token, and this names nobody",
	"PreviousUUIDs":        "a machine asks before it sends its token, and this names nobody",
	"Topics":               "other nodes ask, over mutual TLS",
	"BootstrapCluster":     "the node itself, before there is a user",
	"AdmitNode":            "the join token is the credential",
	"CheckJoinToken":       "the join token is the credential",
	"AdmitSeededNode":      "the join secret is the credential, and a member vouches for its proof",
	"CheckSeededNode":      "changes nothing, and is called before AdmitSeededNode",
	"AuthenticateRepair":   "changes nothing; the key of the damaged member is the credential",
	"RecordRepair":         "the leader calls it after AuthenticateRepair",
	"UpdateNode":           "a member reports its own addresses, over mutual TLS",
	"RetireNode":           "the leader records what it did",
	"RecordVoting":         "the leader records what it is about to do",
	"RaiseLevel":           "the leader records what the members reported",
	"SettleSettings":       "the leader records that a time has passed",
	"AdvanceCARotation":    "the leader takes the next step",
	"DropAbandonedRestore": "the leader drops an abandoned restore",
	"CreateLocalJoinToken": "the program that runs the node",
	"LocalDifferences":     "the program that runs the node",
	"LocalHealth":          "the program that runs the node",
	"SaveLocalBackup":      "the program that runs the node",
	"LocalNodes":           "the program that runs the node",
	"LocalRemoveNode":      "the program that runs the node",
}

// Nothing may be looked at before the identity.
func TestNoOperationForgetsTheCheck(t *testing.T) {
	n := oneNode(t)
	operations := servicetest.Operations[security.Identity](t, withoutIdentity, n.Service)
	for _, o := range operations {
		if err := o.Call(t.Context(), security.Identity{}); !isPermissionError(err) {
			t.Errorf("%s does not refuse the zero identity: %v", o.Name, err)
		}
	}
	if len(operations) != len(useCases) {
		t.Errorf("%d operations, %d of them in the table above", len(operations), len(useCases))
	}
	n.Log.ExpectTrips(0, 0)
}

func isPermissionError(err error) bool {
	_, ok := err.(*security.PermissionError)
	return ok
}

// Each authorization is audited exactly once, as granted or denied.
func TestEveryOperationAuditsItsAuthorization(t *testing.T) {
	n := oneNode(t)
	for want, who := range map[string]security.Identity{"access_denied": nobody, "access_granted": n.operator} {
		for _, o := range servicetest.Operations[security.Identity](t, withoutIdentity, n.Service) {
			n.Audited.Recorded()
			_ = o.Call(security.WithRequest(t.Context(), &security.Request{ID: "r1"}), who)
			access := slices.DeleteFunc(n.Audited.Recorded(), func(s string) bool { return !strings.HasPrefix(s, "access_") })
			if len(access) != 1 || !strings.HasPrefix(access[0], want) {
				t.Errorf("%s recorded %q, want one %s", o.Name, access, want)
			}
		}
	}
}
