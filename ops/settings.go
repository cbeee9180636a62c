package ops

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/clustersettings"
	"jeton/model/person"
)

// ClusterSettings returns all settings of the cluster, in the order of their names.
func (s *Service) ClusterSettings(ctx context.Context, who auth.Identity) ([]clustersettings.Setting, error) {
	if err := s.core.Authorize(ctx, who, account.ActionGetClusterSettings); err != nil {
		return nil, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	return clustersettings.All(state), nil
}

// PutClusterSettings changes the given settings, all or none; nil resets a setting to its
// default. It returns the settings that now have a value.
func (s *Service) PutClusterSettings(ctx context.Context, who auth.Identity, texts map[string]*string) ([]clustersettings.Setting, error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionPutClusterSettings)
	if err != nil {
		return nil, err
	}
	change, set, err := clustersettings.Parse(texts)
	if err != nil {
		return nil, codes.Of(err).Wrap(&auth.ArgumentError{Reason: err.Error()})
	}
	if change, perm, err = s.authorizeTokenSettings(ctx, perm, change); err != nil {
		return nil, err
	}
	if err := s.checkNewMistakes(change); err != nil {
		return nil, err
	}
	return set, s.putSettings(ctx, perm, change)
}

// checkNewMistakes refuses a value that cannot work with this node's settings. A stored value may be
// repeated, and a lease may always be shortened.
func (s *Service) checkNewMistakes(change clustersettings.Change) error {
	state := s.state.Current()
	if change.Lease != nil && s.timeout > 0 {
		if lease := time.Duration(*change.Lease) * time.Millisecond; lease >= s.timeout && lease > clustersettings.AuthOf(state).Lease {
			return &auth.ArgumentError{Reason: fmt.Sprintf("auth.lease (%v) is not below this node's request.timeout (%v), so a revocation could time out "+
				"with an unknown outcome while a node is unreachable; choose a shorter lease, or first raise request.timeout in every node's jeton.yml", lease, s.timeout)}
		}
	}
	if change.Issuer != nil && *change.Issuer != state.TokenSettings().Issuer && s.stats().Provider != nil {
		if mistake := person.IssuerWarning(*change.Issuer); mistake.Exists() {
			return &auth.ArgumentError{Reason: mistake.String()}
		}
	}
	return nil
}

// authorizeTokenSettings returns the change that the caller may make, and the permission for it. Resetting "*" needs no further
// privilege as long as no setting of tokens has a value.
func (s *Service) authorizeTokenSettings(ctx context.Context, perm auth.Permission, change clustersettings.Change) (clustersettings.Change, auth.Permission, error) {
	who := perm.Caller()
	if change.ChangesTokens() && !who.May(account.ActionPutTokenSettings) {
		state, err := s.core.Fresh(ctx)
		if err != nil {
			return change, perm, err
		}
		if k := state.TokenSettings(); k.Issuer == "" && len(k.Audiences) == 0 && k.MaxLifetime == 0 {
			change = change.WithoutTokenResets()
		}
	}
	if !change.ChangesTokens() {
		return change, perm, nil
	}
	forTokens, err := s.core.AuthorizeChange(ctx, who, account.ActionPutTokenSettings)
	return change, perm.And(forTokens), err
}

func (s *Service) putSettings(ctx context.Context, perm auth.Permission, change clustersettings.Change) error {
	// Propose even a change that has no effect: the same change may have been made before
	// and not have reached every node yet.
	for unsure := false; ; {
		code, again, err := perm.Propose(ctx, change.Command(s.state.Current().Settings()))
		unsure = unsure || again
		switch {
		case err != nil && unsure:
			return peer.ErrOutcomeUnknown
		case err != nil:
			return err
		case code == fsm.OK:
			s.logSettings(ctx, perm.Caller())
			return nil
		case code == fsm.Unchanged:
			return nil
		case code != fsm.Changed:
			return peer.ErrOutcomeUnknown
		}
		// Another change, or an earlier proposal of this one, was applied first. This
		// node has applied it by now.
	}
}

func (s *Service) logSettings(ctx context.Context, who auth.Identity) {
	attributes := []slog.Attr{slog.String("by", who.Username)}
	for _, c := range clustersettings.All(s.state.Current()) {
		attributes = append(attributes, slog.String(c.Name, c.Value))
	}
	s.logger.LogAttrs(context.WithoutCancel(ctx), slog.LevelInfo, "the cluster's settings were changed", attributes...)
}

// SettleSettings records that no answer under earlier settings is still valid. The leader
// calls it after it has waited for clustersettings.Auth.Outstanding. If the settings have another
// version by then, nothing changes.
func (s *Local) SettleSettings(ctx context.Context, version uint64) error {
	_, _, err := s.asNode.Propose(ctx, &fsm.SettleSettings{Version: version})
	return err
}
