package backup

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"jeton/fsm"
	"jeton/model/clustersettings"
)

// settingLines returns the cluster settings for which the format has no field. 0.9.0 refuses unknown fields, but
// ignores the name of an empty supplement, so each setting is one of those, named NAME=VALUE.
func settingLines(state *fsm.State) (lines []fsm.Restorable) {
	for _, s := range clustersettings.All(state) {
		if s.Set && !strings.HasPrefix(s.Name, "auth.") && !clustersettings.IsOfTokens(s.Name) {
			empty := fsm.Fields{JSON: json.RawMessage("{}")}
			lines = append(lines, fsm.Restorable{Record: &fsm.Record{Kind: supplementKind, Name: s.Name + "=" + s.Value, Fields: empty}})
		}
	}
	return lines
}

// noteSetting keeps the setting that a supplement names, unless this release does not have it.
func (r *Reader) noteSetting(supplement string) {
	if name, value, _ := strings.Cut(supplement, "="); slices.Contains(clustersettings.Names(), name) {
		r.otherSettings[name] = value
	}
}

// OtherSettings returns the values that were set in the backup's cluster, by name, apart from its Settings and
// TokenSettings. They are known once the records have been read.
func (r *Reader) OtherSettings() map[string]string { return maps.Clone(r.otherSettings) }

// ClusterSettings returns the values that were set in the backup's cluster, by name, apart from its TokenSettings.
// They are known once the records have been read.
func (r *Reader) ClusterSettings() map[string]string {
	values := r.OtherSettings()
	for _, s := range clustersettings.OfAuth(r.settings) {
		if s.Set {
			values[s.Name] = s.Value
		}
	}
	return values
}
