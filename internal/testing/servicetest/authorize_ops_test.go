package servicetest_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
	"jeton/ops"
)

// opsCases are the useCases of the cluster's operations.
var opsCases = []useCase{
	{
		"Info", "cluster:monitor/main",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.Info(ctx, who)
			return err
		},
	},
	{
		"Nodes", "cluster:monitor/nodes/info",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.Nodes(ctx, who)
			return err
		},
	},
	{
		"Health", "cluster:monitor/health",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.Health(ctx, who)
			return err
		},
	},
	{
		"CAStatus", "cluster:monitor/jeton/ca",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.CAStatus(ctx, who)
			return err
		},
	},
	{
		"RotateCA", "cluster:admin/jeton/ca/rotate",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error { return s.Ops.RotateCA(ctx, who, false) },
	},
	{
		"ClusterSettings", "cluster:monitor/settings",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.ClusterSettings(ctx, who)
			return err
		},
	},
	{
		"PutClusterSettings", "cluster:admin/settings/update",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.PutClusterSettings(ctx, who, map[string]*string{"auth.lease": new("-1")})
			return err
		},
	},
	{
		"Metrics", "cluster:monitor/jeton/metrics",
		[]string{"monitor", "manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error { return s.Ops.Metrics(ctx, who) },
	},
	{
		"TransferLeadership", "cluster:admin/jeton/leadership/transfer",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return s.Ops.TransferLeadership(ctx, who, "no such node")
		},
	},
	{
		"ConfirmTime", "cluster:admin/jeton/time/confirm",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.ConfirmTime(ctx, who, s.Now())
			return err
		},
	},
	{
		"VerifyNodes", "cluster:admin/jeton/nodes/verify",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.VerifyNodes(ctx, who)
			return err
		},
	},
	{
		"RemoveNode", "cluster:admin/jeton/node/remove",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return s.Ops.RemoveNode(ctx, who, "no such node")
		},
	},
	{
		"PromoteNode", "cluster:admin/jeton/node/promote",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return s.Ops.PromoteNode(ctx, who, "no such node")
		},
	},
	{
		"DemoteNode", "cluster:admin/jeton/node/demote",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			return s.Ops.DemoteNode(ctx, who, "no such node")
		},
	},
	{
		"Leave", "cluster:admin/jeton/node/leave",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error { return s.Ops.Leave(ctx, who) },
	},
	{
		"CreateJoinToken", "cluster:admin/jeton/join_token/create",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.CreateJoinToken(ctx, who, -1)
			return err
		},
	},
	{
		"SaveBackup", "cluster:admin/jeton/backup/save",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.SaveBackup(ctx, who, token.Secret{})
			return err
		},
	},
	{
		"RestoreBackup", "cluster:admin/jeton/backup/restore",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.RestoreBackup(ctx, who, ops.RestoreRequest{Body: strings.NewReader("")})
			return err
		},
	},
	{
		"LastRestore", "cluster:admin/jeton/backup/restore",
		[]string{"manage", "all"},
		func(ctx context.Context, s *node, who auth.Identity) error {
			_, err := s.Ops.LastRestore(ctx, who, "")
			return err
		},
	},
}

func TestTheFleetServerMayOnlyMonitor(t *testing.T) {
	monitor := []string{"Info", "Nodes", "Health", "CAStatus", "ClusterSettings", "Metrics"}
	n := oneNode(t)
	who := n.ExpectAccepted(storetest.Presented(n.CreateToken("token1")))
	for _, u := range opsCases {
		err := u.call(t.Context(), n, who)
		if may := slices.Contains(monitor, u.name); (may && err != nil) || (!may && !storetest.IsPermissionError(err)) {
			t.Errorf("%s: %v", u.name, err)
		}
	}
}
