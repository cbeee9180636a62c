package console

import (
	"time"

	"jeton/internal/text/timevalue"
	"jeton/model/resource"
	"jeton/model/service"
)

// A form sets a rule's expiry with the choice expires. A time or a duration in the field until overrides that choice.

// The choices that are not durations.
const (
	neverExpires = "never"
	sameExpiry   = "same"
)

// ruleDurations are the usual durations of temporary access.
var ruleDurations = []resource.Option{
	{Value: "1h", Title: "1 hour"},
	{Value: "4h", Title: "4 hours"},
	{Value: "1d", Title: "1 day"},
	{Value: "7d", Title: "7 days"},
	{Value: "30d", Title: "30 days"},
}

// chosenExpiry returns the expiry of the rule that is to replace stored, or the zero time for a permanent rule. It keeps
// a temporary rule temporary even if the form renames it, which a node cannot tell from adding a rule.
func (r *request) chosenExpiry(stored service.Rule) (time.Time, error) {
	switch choice := r.text("expires"); {
	case r.text("until") != "":
		return r.deadline("until")
	case choice == sameExpiry && stored.IsTemporary():
		return stored.Expires, nil
	case choice == neverExpires && stored.IsTemporary():
		return time.Time{}, inField("expires", invalid("the expiry of a rule cannot be removed. Nothing was changed. For permanent access, add a separate rule"))
	case choice == neverExpires:
		return time.Time{}, nil
	case choice == "", choice == sameExpiry:
		return time.Time{}, inField("expires", invalid("choose when the rule expires"))
	}
	return r.deadline("expires")
}

// deadline reads a field with a time, or with a duration from now.
func (r *request) deadline(field string) (time.Time, error) {
	t, err := timevalue.ReadDeadline(r.text(field), r.now.UTC())
	if err != nil {
		return time.Time{}, inField(field, invalid("the expiry "+err.Error()+". Nothing was changed"))
	}
	return t, nil
}

// expiryNotice returns the sentences about a rule's new expiry, each after a space.
func expiryNotice(rule string, previous, expires, now time.Time) string {
	if expires.Equal(previous) {
		return ""
	}
	at := expires.UTC().Format("2006-01-02 15:04:05 UTC")
	notice := " It expires at " + at + "."
	if !expires.After(now) {
		notice = " It admits nothing, because it expired at " + at + "."
	}
	if warning := resource.ExpiryWarning(rule, previous, expires, now); warning != "" {
		notice += " Warning: " + warning + "."
	}
	return notice
}
