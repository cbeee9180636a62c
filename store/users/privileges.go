package users

import (
	"context"
	"errors"
	"slices"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/account"
)

// BuiltinPrivileges are the names of all privileges, sorted.
type BuiltinPrivileges struct {
	Cluster       []string `json:"cluster"`
	Index         []string `json:"index"`
	RemoteCluster []string `json:"remote_cluster"`
}

// HasPrivileges returns which of the requested privileges the caller has; username must
// be the caller's own, or "". It finds every privilege whose grant any node has
// acknowledged.
func (s *Service) HasPrivileges(ctx context.Context, who auth.Identity, username string, r account.PrivilegesRequest) (account.PrivilegesAnswer, error) {
	if err := s.core.AuthorizeSelf(ctx, who, username, account.ActionHasPrivileges); err != nil {
		return account.PrivilegesAnswer{}, err
	}
	if username != "" && username != who.Username {
		return account.PrivilegesAnswer{}, &auth.ArgumentError{Reason: "users may only check the privileges of their own account"}
	}
	var answer account.PrivilegesAnswer
	work := account.NewWork(ctx)
	err := s.core.Replica.Decide(ctx, func(state *fsm.State) (bool, error) {
		answer = who.ReloadedIn(state).Privileges().Check(work, r, stored.Definitions(state))
		return answer.HasAll, work.Err()
	})
	if err != nil && !errors.Is(err, auth.ErrMiss) {
		return account.PrivilegesAnswer{}, err
	}
	return answer, nil
}

// UserPrivileges lists the caller's privileges.
func (s *Service) UserPrivileges(ctx context.Context, who auth.Identity) (account.UserPrivileges, error) {
	if err := s.core.AuthorizeSelf(ctx, who, who.Username, account.ActionUserPrivileges); err != nil {
		return account.UserPrivileges{}, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return account.UserPrivileges{}, err
	}
	return who.ReloadedIn(state).Privileges().Summary(), nil
}

// BuiltinPrivileges lists the privileges that roles can name.
func (s *Service) BuiltinPrivileges(ctx context.Context, who auth.Identity) (BuiltinPrivileges, error) {
	if err := s.core.Authorize(ctx, who, account.ActionBuiltinPrivileges); err != nil {
		return BuiltinPrivileges{}, err
	}
	return BuiltinPrivileges{
		Cluster:       account.ClusterPrivileges(),
		Index:         account.IndexPrivilegeNames(),
		RemoteCluster: account.RemoteClusterPrivilegeNames(),
	}, nil
}

// PutPrivileges defines or replaces privileges of applications. created has an entry for
// each, in the order of the request. ErrOutcomeUnknown may mean that only some were put.
func (s *Service) PutPrivileges(ctx context.Context, who auth.Identity, privileges []account.ApplicationPrivilege) (created []bool, err error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionPutPrivileges)
	if err != nil {
		return nil, err
	}
	if len(privileges) == 0 {
		return nil, auth.Invalid("At least one application privilege must be provided")
	}
	if err := checkBulk(len(privileges)); err != nil {
		return nil, err
	}
	records, reasons, err := stored.PrivilegeRecords(privileges)
	if err != nil {
		return nil, err
	}
	if reasons != nil {
		return nil, auth.Invalid(reasons...)
	}
	created, errs := make([]bool, len(records)), make([]error, len(records))
	auth.Concurrently(len(records), func(i int) {
		code, again, err := perm.Propose(ctx, &fsm.PutApplicationPrivilege{Privilege: records[i]})
		if err == nil && again && code != fsm.OK {
			err = auth.ErrOutcomeUnknown // an earlier attempt may have created it
		}
		created[i], errs[i] = code == fsm.OK, err
	})
	if err := auth.BulkError(errs); err != nil {
		return nil, err
	}
	return created, nil
}

// Privileges lists the privileges of an application ("" means all) with these names (nil
// means all), sorted, without those that do not exist.
func (s *Service) Privileges(ctx context.Context, who auth.Identity, application string, names []string) ([]account.ApplicationPrivilege, error) {
	if err := s.core.Authorize(ctx, who, account.ActionGetPrivileges); err != nil {
		return nil, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	return stored.Privileges(state, application, names), nil
}

// DeletePrivileges removes privileges of an application. found has an entry for each
// name, in the order of the request. ErrOutcomeUnknown may mean that only some were
// deleted.
func (s *Service) DeletePrivileges(ctx context.Context, who auth.Identity, application string, names []string) (found []bool, err error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionDeletePrivileges)
	if err != nil {
		return nil, err
	}
	if err := checkBulk(len(names)); err != nil {
		return nil, err
	}
	once := auth.Unique(names)
	was, errs := make([]bool, len(once)), make([]error, len(once))
	auth.Concurrently(len(once), func(i int) {
		was[i], errs[i] = auth.Deleted(perm.Propose(ctx, &fsm.DeleteApplicationPrivilege{Application: application, Name: once[i]}))
	})
	if err := auth.BulkError(errs); err != nil {
		return nil, err
	}
	for _, name := range names {
		found = append(found, was[slices.Index(once, name)])
	}
	return found, nil
}
