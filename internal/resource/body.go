package resource

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// Body has the JSON of a record's fields, by their keys. It is the form in which code that serves
// every kind reads and writes settings.
type Body map[string]json.RawMessage

// BodyOf returns the fields of valid settings.
func BodyOf(settings Settings) (body Body) {
	text, _ := json.Marshal(settings) // valid settings hold only valid JSON
	_ = json.Unmarshal(text, &body)
	return body
}

// Value returns a field as its Go type, or the zero value if the body lacks it.
func Value[T bool | string | []string | map[string]string](b Body, key string) (value T) {
	_ = json.Unmarshal(b[key], &value) // a missing field leaves the zero value
	return value
}

// Set replaces a field.
func Set[T bool | string | []string | map[string]string](b Body, key string, value T) {
	b[key], _ = json.Marshal(value) // these types cannot fail
}

// Decode returns the settings that a body describes. A field that is left out gets its default.
func (k *Kind) Decode(b Body) (Settings, error) {
	complete := Body{}
	for _, f := range k.Fields {
		if f.Default != "" {
			complete[f.Key] = json.RawMessage(f.Default)
		}
	}
	maps.Copy(complete, b)
	settings := k.New()
	text, err := json.Marshal(complete)
	if err == nil {
		err = json.Unmarshal(text, settings)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the settings of the %s: %w", k.Name, err)
	}
	return settings, nil
}

// Since returns the fields that came with this feature level or a later one and differ from their
// defaults, and the level that a cluster needs to store them. An older release can therefore read
// every record that does not use a newer field.
func (k *Kind) Since(level int, settings Settings) (fields Body, needed int) {
	fields, needed = Body{}, k.Level
	var all Body
	for _, f := range k.Fields {
		if max(k.Level, f.Level) < level {
			continue
		}
		if all == nil {
			all = BodyOf(settings)
		}
		if value, set := all[f.Key]; !set || f.IsDefault(string(value)) {
			continue
		}
		fields[f.Key], needed = all[f.Key], max(needed, f.Level)
		if f.Type == Names || f.Type == Limit { // equal sets must have equal ETags
			set := Value[[]string](all, f.Key)
			slices.Sort(set)
			Set(fields, f.Key, slices.Compact(set))
		}
	}
	return fields, needed
}
