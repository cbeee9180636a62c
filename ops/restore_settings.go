package ops

import (
	"context"
	"slices"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/clustersettings"
)

// takeSettings gives the settings that are unset the backup's values, and adds them to the report. Unlike the
// settings of tokens, which the restore's log entry takes, these need an ordinary change: it waits for answers
// under the earlier settings. The restore has already taken effect, so an error is only reported.
func (s *Service) takeSettings(ctx context.Context, perm auth.Permission, values map[string]string, report *RestoreReport) {
	if !report.Foreign && !report.BringBack {
		return // a setting that is unset here was reset on purpose
	}
	for _, present := range clustersettings.All(s.state.Current()) {
		value, wanted := values[present.Name]
		switch {
		case present.Set || !wanted:
		case value == clustersettings.Available && !report.BringBack: // it gives up the guarantee of revocations
			report.listSetting(fsm.StaysAsIs, present.Name)
		default:
			what := fsm.Overwritten
			if err := s.takeSetting(ctx, perm, present.Name, value, report.DryRun); err != nil {
				s.logger.Warn("cannot take a setting of a backup", "setting", present.Name, "value", value, "error", err)
				what = fsm.NotRestored
			}
			report.listSetting(what, present.Name)
		}
	}
}

func (s *Service) takeSetting(ctx context.Context, perm auth.Permission, name, value string, dryRun bool) error {
	change, _, err := clustersettings.Parse(map[string]*string{name: &value})
	if err != nil {
		return err
	}
	if err := s.checkNewMistakes(change); err != nil || dryRun {
		return err
	}
	return s.putSettings(ctx, perm, change)
}

// listSetting copies what it changes, because the report shares its listings with the state.
func (r *RestoreReport) listSetting(what, name string) {
	r.Listings = slices.Clone(r.Listings)
	i := slices.IndexFunc(r.Listings, func(l fsm.Listing) bool { return l.Kind == fsm.KindSetting && l.What == what })
	if i < 0 {
		i, r.Listings = len(r.Listings), append(r.Listings, fsm.Listing{Kind: fsm.KindSetting, What: what})
	}
	l := &r.Listings[i]
	l.Total, l.Names = l.Total+1, slices.Concat(l.Names, []string{name})
}
