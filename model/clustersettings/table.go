package clustersettings

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/text/bytesize"
	"jeton/internal/text/spelling"
	"jeton/internal/text/timevalue"
)

// row describes a setting. All nodes share it, because a single node with a longer lease,
// or one that uses an old state, would break the guarantees of the others.
type row struct {
	name string
	kind kind
	// initial is the default, if there is one; least and most are the bounds of a number, a size or a time.
	initial, least, most string
	words                []string // the values of a wordSetting
	// invalid says what a textSetting or an element of a listSetting must be, or "" if it is that.
	invalid func(string) string

	get func(*stored) value
	put func(*Change, value)
}

type kind int

const (
	timeSetting kind = iota // kept in milliseconds
	numberSetting
	sizeSetting // kept in bytes
	wordSetting
	textSetting
	listSetting // given and shown with commas between its elements
)

// value points to one value in the form that the state has; zero means the
// default.
type value struct {
	word   *string
	number *int64
	list   *[]string
}

// stored has the settings as the state stores them.
type stored struct {
	fsm.Settings
	fsm.AutopilotSettings
	fsm.TokenSettings
	budget int64
}

// Change has new values of settings; a nil field keeps the setting.
type Change struct {
	fsm.PutSettings
	fsm.PutAutopilotSettings
}

// table are all settings of the cluster, sorted by name.
var table = []row{
	{
		name: "auth.available.max_age", kind: timeSetting, initial: "10m", least: "1s", most: "1d",
		get: func(k *stored) value { return value{number: &k.MaxAge} },
		put: func(c *Change, v value) { c.MaxAge = v.number },
	},
	{
		name: "auth.consistency", kind: wordSetting, initial: Lease,
		words: []string{Lease, Quorum, Available},
		get:   func(k *stored) value { return value{word: &k.Consistency} },
		put:   func(c *Change, v value) { c.Consistency = v.word },
	},
	{
		// On a slow network a shorter lease would expire before it is renewed. A longer
		// one would delay revocations, which may have to wait for it.
		name: "auth.lease", kind: timeSetting, initial: "5s", least: "1s", most: "1m",
		get: func(k *stored) value { return value{number: &k.Lease} },
		put: func(c *Change, v value) { c.Lease = v.number },
	},
	{
		name: "autopilot.cleanup_dead_servers", kind: wordSetting, initial: "false", words: []string{"true", "false"},
		get: func(k *stored) value { return value{word: &k.CleanupDeadServers} },
		put: func(c *Change, v value) { c.CleanupDeadServers = v.word },
	},
	{
		name: "autopilot.dead_server_last_contact_threshold", kind: timeSetting, initial: "1d", least: "1m", most: "365d",
		get: func(k *stored) value { return value{number: &k.DeadServerThreshold} },
		put: func(c *Change, v value) { c.DeadServerThreshold = v.number },
	},
	{
		name: "autopilot.last_contact_threshold", kind: timeSetting, initial: "10s", least: "1s", most: "1h",
		get: func(k *stored) value { return value{number: &k.LastContact} },
		put: func(c *Change, v value) { c.LastContact = v.number },
	},
	{
		name: "autopilot.max_trailing_logs", kind: numberSetting, initial: "1000", least: "1", most: "1000000",
		get: func(k *stored) value { return value{number: &k.MaxTrailingLogs} },
		put: func(c *Change, v value) { c.MaxTrailingLogs = v.number },
	},
	{
		// A cluster needs three voters to survive the loss of one.
		name: "autopilot.min_quorum", kind: numberSetting, initial: "3", least: "3", most: "1000",
		get: func(k *stored) value { return value{number: &k.MinQuorum} },
		put: func(c *Change, v value) { c.MinQuorum = v.number },
	},
	{
		name: "autopilot.repair", kind: wordSetting, initial: "true", words: []string{"true", "false"},
		get: func(k *stored) value { return value{word: &k.Repair} },
		put: func(c *Change, v value) { c.Repair = v.word },
	},
	{
		name: "autopilot.replace_slow_leader", kind: wordSetting, initial: "true", words: []string{"true", "false"},
		get: func(k *stored) value { return value{word: &k.ReplaceSlowLeader} },
		put: func(c *Change, v value) { c.ReplaceSlowLeader = v.word },
	},
	{
		name: "autopilot.server_stabilization_time", kind: timeSetting, initial: "10s", least: "1s", most: "1h",
		get: func(k *stored) value { return value{number: &k.Stabilization} },
		put: func(c *Change, v value) { c.Stabilization = v.number },
	},
	{
		name: "namespace.budget", kind: sizeSetting, initial: "64mb", least: "1kb", most: "1tb",
		get: func(k *stored) value { return value{number: &k.budget} },
		put: func(c *Change, v value) { c.Budget = v.number },
	},
	{
		name: "oauth.audiences", kind: listSetting, invalid: invalidAudience,
		get: func(k *stored) value { return value{list: &k.Audiences} },
		put: func(c *Change, v value) { c.Audiences = v.list },
	},
	{
		name: "oauth.issuer", kind: textSetting, invalid: invalidIssuer,
		get: func(k *stored) value { return value{word: &k.Issuer} },
		put: func(c *Change, v value) { c.Issuer = v.word },
	},
	{
		name: "service_token.max_lifetime", kind: timeSetting, least: "1m", most: "36500d",
		get: func(k *stored) value { return value{number: &k.MaxLifetime} },
		put: func(c *Change, v value) { c.MaxLifetime = v.number },
	},
}

// Names are the names of all settings of the cluster, in order.
func Names() []string {
	names := make([]string, len(table))
	for i, s := range table {
		names[i] = s.name
	}
	return names
}

// IsList reports whether the value of the setting is a list, which has commas between its elements.
func IsList(name string) bool {
	return slices.ContainsFunc(table, func(s row) bool { return s.name == name && s.kind == listSetting })
}

// IsDuration reports whether the value of the setting is a duration.
func IsDuration(name string) bool {
	return slices.ContainsFunc(table, func(s row) bool { return s.name == name && s.kind == timeSetting })
}

// defaults are the default values.
var defaults = func() (k stored) {
	for _, s := range table {
		if s.initial == "" {
			continue
		}
		v, err := s.parse(s.initial)
		if err != nil {
			panic(err)
		}
		if into := s.get(&k); into.word != nil {
			*into.word = *v.word
		} else {
			*into.number = *v.number
		}
	}
	return k
}()

// Setting is one of the settings as text.
type Setting struct {
	Name, Value string
	Set         bool // otherwise the value is the default
}

// All returns all settings of a state, in the order of their names.
func All(state *fsm.State) []Setting {
	budget, _ := state.Budget()
	return stored{state.Settings(), state.Autopilot(), state.TokenSettings(), budget}.all()
}

// OfAuth is All for a state in which only these settings are set.
func OfAuth(auth fsm.Settings) []Setting { return stored{Settings: auth}.all() }

func (k stored) all() []Setting {
	settings := make([]Setting, len(table))
	for i, s := range table {
		text := s.text(s.get(&k))
		settings[i] = Setting{Name: s.name, Value: cmp.Or(text, s.initial), Set: text != ""}
	}
	return settings
}

// text returns "" for a value that is not set.
func (s row) text(v value) string {
	switch {
	case s.kind == wordSetting || s.kind == textSetting:
		return *v.word
	case s.kind == listSetting:
		return strings.Join(*v.list, ",")
	case *v.number == 0:
		return ""
	case s.kind == timeSetting:
		return timevalue.Text(milliseconds(*v.number))
	case s.kind == sizeSetting:
		return bytesize.Text(*v.number)
	default:
		return strconv.FormatInt(*v.number, 10)
	}
}

// Parse parses new values of settings by name; nil resets a setting. It also returns the
// new values in the form that the API shows. Its errors are for the caller.
func Parse(texts map[string]*string) (change Change, set []Setting, err error) {
	for _, s := range table {
		text, named := texts[s.name]
		if !named {
			continue
		}
		v := value{word: new(""), number: new(int64(0)), list: &[]string{}}
		if text != nil {
			if v, err = s.parse(*text); err != nil {
				return Change{}, nil, err
			}
		}
		if shown := s.text(v); shown != "" {
			set = append(set, Setting{Name: s.name, Value: shown, Set: true})
		}
		s.put(&change, v)
	}
	return change, set, nil
}

func (s row) parse(text string) (value, error) {
	if s.kind == listSetting {
		return s.parseList(text)
	}
	if s.kind == textSetting {
		return value{word: &text}, s.check(text)
	}
	if s.kind == wordSetting {
		if !slices.Contains(s.words, text) {
			return value{}, s.refuse(text, "one of ["+strings.Join(s.words, ", ")+"]"+spelling.LowerCase(text, s.words...))
		}
		return value{word: &text}, nil
	}
	n, shown, err := s.number(text)
	if err != nil {
		return value{}, err
	}
	least, _, _ := s.number(s.least)
	most, _, _ := s.number(s.most)
	switch {
	case n < least:
		return value{}, codes.SettingTooLow.Wrap(s.refuse(shown, ">= ["+s.least+"]"))
	case n > most:
		return value{}, s.refuse(shown, "<= ["+s.most+"]")
	case s.kind == timeSetting && n%int64(time.Millisecond) != 0:
		return value{}, s.refuse(time.Duration(n).String(), "whole milliseconds")
	case s.kind == timeSetting:
		n /= int64(time.Millisecond)
	}
	return value{number: &n}, nil
}

// number reads a plain number, a size in bytes, or a time in nanoseconds.
func (s row) number(text string) (n int64, shown string, err error) {
	if s.kind == timeSetting {
		d, err := timevalue.Parse(s.name, text)
		return int64(d), timevalue.Text(d), err
	}
	if s.kind == sizeSetting {
		bytes, ok := bytesize.Parse(text)
		if !ok {
			return 0, "", s.refuse(text, "a whole number above 0 with a unit (kb, mb, gb or tb), such as [64mb]")
		}
		return bytes, bytesize.Text(bytes), nil
	}
	count, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		return 0, "", s.refuse(text, "a whole number")
	}
	return int64(count), strconv.FormatUint(count, 10), nil
}

func (s row) refuse(text, must string) error {
	return fmt.Errorf("failed to parse value [%s] for setting [%s], must be %s", text, s.name, must)
}

// Command returns the change as one command, which is applied completely or not at all. now
// are the state's present settings.
func (c Change) Command(now fsm.Settings) fsm.Command {
	auth, autopilot := c.PutSettings, c.PutAutopilotSettings
	onlyAuth := autopilot == fsm.PutAutopilotSettings{}
	if onlyAuth || auth != (fsm.PutSettings{}) {
		auth.Was, auth.Outstanding = now.Version, authOf(now).outstanding().Milliseconds()
		autopilot.Settings = &auth
	}
	if onlyAuth {
		return &auth
	}
	return &autopilot
}

// ChangedBy returns the names of the settings that a command changes.
func ChangedBy(command fsm.Command) []string {
	var c Change
	switch command := command.(type) {
	case *fsm.PutSettings:
		c.PutSettings = *command
	case *fsm.PutAutopilotSettings:
		c.PutAutopilotSettings = *command
		if command.Settings != nil {
			c.PutSettings = *command.Settings
		}
	}
	var names []string
	for _, s := range table {
		without := c // the setting: if that alters the change, the change has it
		if s.put(&without, value{}); without != c {
			names = append(names, s.name)
		}
	}
	return names
}
