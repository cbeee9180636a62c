package httpapi

import (
	"context"
	"strings"

	"jeton/model/clustersettings"
)

// clusterSettings returns the settings that are set and, if asked for, the defaults of the
// others. There are no transient settings.
func (s *server) clusterSettings(ctx context.Context, r *request) (answer, error) {
	settings, err := s.ops.ClusterSettings(ctx, r.who)
	body := object{{"persistent", r.settingsForm(settings, true)}, {"transient", object{}}}
	if r.flag("include_defaults") {
		body = append(body, member{"defaults", r.settingsForm(settings, false)})
	}
	return ok(body), err
}

// putClusterSettings returns the settings that the request has set.
func (s *server) putClusterSettings(ctx context.Context, r *request) (answer, error) {
	texts, err := decodeSettings(r.body)
	if err != nil {
		return answer{}, err
	}
	set, err := s.ops.PutClusterSettings(ctx, r.who, texts)
	return ok(object{{"acknowledged", true}, {"persistent", r.settingsForm(set, true)}, {"transient", object{}}}), err
}

// settingsForm returns the settings that are set, or those that are not, flat or nested as the
// client asked for.
func (r *request) settingsForm(settings []clustersettings.Setting, set bool) object {
	var body object
	for _, s := range settings {
		path := strings.Split(s.Name, ".")
		if r.flag("flat_settings") {
			path = []string{s.Name}
		}
		switch {
		case s.Set != set:
		case clustersettings.IsList(s.Name):
			body = body.nest(path, strings.FieldsFunc(s.Value, func(c rune) bool { return c == ',' }))
		default:
			body = body.nest(path, s.Value)
		}
	}
	return body
}

// nest adds a value below a path. Paths that begin alike must be added one after the other.
func (o object) nest(path []string, value any) object {
	if len(path) == 1 {
		return append(o, member{path[0], value})
	}
	last := len(o) - 1
	if last < 0 || o[last].key != path[0] {
		return append(o, member{path[0], object(nil).nest(path[1:], value)})
	}
	inner, _ := o[last].value.(object)
	o[last].value = inner.nest(path[1:], value)
	return o
}
