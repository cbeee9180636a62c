package resource

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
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
func Value[T bool | string | []string | map[string]string | map[string]Body](b Body, key string) (value T) {
	_ = json.Unmarshal(b[key], &value) // a missing field leaves the zero value
	return value
}

// Set replaces a field.
func Set[T bool | string | []string | map[string]string | map[string]Body](b Body, key string, value T) {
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
		return nil, fmt.Errorf("cannot read the settings of the %s: %w", k.Noun(), err)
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
		fields[f.Key], needed = f.canonical(all[f.Key]), max(needed, f.levelOf(all[f.Key]))
	}
	return fields, needed
}

// levelOf returns the feature level that a valid value needs. A part of a rule can be newer than its field.
func (f Field) levelOf(value json.RawMessage) int {
	level := f.Level
	if f.Type != Rules {
		return level
	}
	var rules map[string]Body
	_ = json.Unmarshal(value, &rules)
	for _, rule := range rules {
		for _, part := range f.Fields {
			if rule[part.Key] != nil {
				level = max(level, part.Level)
			}
		}
	}
	return level
}

// canonical sorts the sets in a valid value, so that equal settings have equal ETags.
func (f Field) canonical(value json.RawMessage) json.RawMessage {
	switch f.Type {
	case Names, Limit:
		var set []string
		_ = json.Unmarshal(value, &set)
		slices.Sort(set)
		value, _ = json.Marshal(slices.Compact(set))
	case Rules:
		var rules map[string]Body
		_ = json.Unmarshal(value, &rules)
		for _, rule := range rules {
			for _, part := range f.Fields {
				if rule[part.Key] != nil {
					rule[part.Key] = part.canonical(rule[part.Key])
				}
			}
		}
		value, _ = json.Marshal(rules)
	case Expiry:
		var t time.Time
		_ = json.Unmarshal(value, &t)
		value, _ = json.Marshal(t.UTC())
	case Object:
		value = json.RawMessage(Readable(value, ""))
	case Word, Prose, Bool, Claims, KeySet, Certificates:
	}
	return value
}

// Readable returns a valid Object with its keys in order, and without escapes such as \u0026 for &. It
// has one line unless indent is set.
func Readable(value json.RawMessage, indent string) string {
	var object any
	d := json.NewDecoder(bytes.NewReader(value))
	d.UseNumber()
	if d.Decode(&object) != nil {
		return ""
	}
	var text strings.Builder
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	e.SetIndent("", indent)
	_ = e.Encode(object) // it was decoded from JSON
	return strings.TrimSpace(text.String())
}

// AdminOnly returns the keys of the fields in which the settings differ although no team may change
// them. previous is nil for a new record.
func (k *Kind) AdminOnly(settings, previous Settings) (changed []string) {
	after, _ := k.Since(0, settings)
	var before Body
	if previous != nil {
		before, _ = k.Since(0, previous)
	}
	for _, f := range k.Fields {
		if f.AdminOnly && !bytes.Equal(before[f.Key], after[f.Key]) {
			changed = append(changed, f.Key)
		}
	}
	return changed
}
