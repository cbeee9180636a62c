package httpapi

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"jeton/internal/codes"
	"jeton/internal/text/wildcard"
	"jeton/model/clustersettings"
)

// settingsParser reads the settings of a body, which may be nested, flat, or
// both: {"auth":{"lease":"5s"}} and {"auth.lease":"5s"} are the same.
type settingsParser struct {
	*parser
	persistent, transient []sentSetting
}

// sentSetting is a setting as the client sent it. A nil text resets it; the name may then end
// with a star.
type sentSetting struct {
	name string
	text *string
}

// maxSettings limits the work for one request. It is far above the number of settings.
const maxSettings = 100

// decodeSettings returns the new values of the settings to change; nil resets a setting.
func decodeSettings(body []byte) (map[string]*string, error) {
	p := &settingsParser{parser: newParser("cluster_update_settings_request", body)}
	fields := map[string]any{"persistent": p.section("", &p.persistent), "transient": p.section("", &p.transient)}
	if err := p.document(func(key string) any { return fields[key] }); err != nil {
		return nil, err
	}
	if len(p.persistent)+len(p.transient) == 0 {
		return nil, validationFailed("no settings to update")
	}
	if err := noneTransient(p.transient); err != nil {
		return nil, err
	}
	if err := allKnown("persistent", p.persistent); err != nil {
		return nil, err
	}
	texts := map[string]*string{}
	for _, s := range p.persistent {
		for _, name := range s.names() {
			if texts[name] == nil { // a star does not reset settings that the request sets by name
				texts[name] = s.text
			}
		}
	}
	return texts, nil
}

func (p *settingsParser) section(prefix string, into *[]sentSetting) reader {
	return func() error { return p.object(p.within(prefix, into)) }
}

func (p *settingsParser) within(prefix string, into *[]sentSetting) func(key string) any {
	return func(key string) any { return p.setting(prefix+key, into) }
}

func (p *settingsParser) setting(name string, into *[]sentSetting) reader {
	return func() error {
		start := p.InputOffset()
		token, err := p.Next()
		switch {
		case err != nil:
			return err
		case token == json.Delim('{'):
			return p.Members("", func(key string) error { return p.setting(name+"."+key, into)() })
		case token == json.Delim('[') && !clustersettings.IsList(name):
			return p.wrongType("failed to parse field [%s]: its value is of the wrong type", name)
		case len(*into) == maxSettings:
			return p.refuse("more than [%d] settings", maxSettings)
		case slices.ContainsFunc(*into, func(s sentSetting) bool { return s.name == name }):
			return p.Duplicate(name, "")
		}
		if token == json.Delim('[') {
			if token, err = p.elements(name); err != nil {
				return err
			}
		}
		text, isText := token.(string)
		if !isText { // a number or boolean, as the client wrote it
			text = string(p.Since(start))
		}
		sent := sentSetting{name, &text}
		if token == nil {
			sent.text = nil
		}
		*into = append(*into, sent)
		return nil
	}
}

// elements reads the rest of a list of strings, and returns them with commas between them.
func (p *settingsParser) elements(name string) (string, error) {
	var list []string
	for {
		token, err := p.Next()
		if err != nil || token == json.Delim(']') {
			return strings.Join(list, ","), err
		}
		text, isText := token.(string)
		if !isText || strings.Contains(text, ",") {
			return "", p.wrongType("failed to parse field [%s]: its elements must be strings without commas", name)
		}
		list = append(list, text)
	}
}

// names returns the names of the settings that s changes.
func (s sentSetting) names() []string {
	return slices.DeleteFunc(clustersettings.Names(), func(name string) bool {
		return name != s.name && !(s.resetsMany() && wildcard.MatchStars(s.name, name))
	})
}

func (s sentSetting) resetsMany() bool { return s.text == nil && strings.HasSuffix(s.name, "*") }

func allKnown(section string, list []sentSetting) error {
	for _, s := range list {
		if len(s.names()) == 0 && !s.resetsMany() {
			f := illegalArgument("%s setting [%s], not recognized%s", section, s.name, meantSetting(s.name))
			f.code, f.details = codes.UnknownSetting, url.Values{"setting": {s.name}}
			return f
		}
	}
	return nil
}

// noneTransient allows only resets of transient settings, because there are no such settings.
func noneTransient(list []sentSetting) error {
	if err := allKnown("transient", list); err != nil {
		return err
	}
	for _, s := range list {
		if s.text != nil {
			return illegalArgument("transient setting [%s], not supported: set it under [persistent], and reset it there with [null]", s.name)
		}
	}
	return nil
}
