package resource

import (
	"fmt"

	"jeton/internal/text/safetext"
	"jeton/internal/text/spelling"
)

// NearMisses returns a message for each value that has one of the mistakes that spelling.Common knows.
// It reads the fields that are a string or a list of strings. A kind checks its Claims, Rules and
// Objects itself, because only the kind knows their parts. The settings need not be valid.
func (k *Kind) NearMisses(settings Settings) (messages []string) {
	const maxMessages, maxValues, maxLength = 20, 1000, 1024 // invalid settings can have any size
	body := BodyOf(settings)
	for _, f := range k.Fields {
		var values []string
		switch {
		case f.OwnAdvice:
		case f.Type == Word:
			values = []string{Value[string](body, f.Key)}
		case f.Type == Names, f.Type == Limit:
			values = Value[[]string](body, f.Key)
		}
		for _, value := range values[:min(len(values), maxValues)] {
			if len(value) > maxLength || len(messages) == maxMessages {
				continue
			}
			switch advice := spelling.Common(value); {
			case advice == "":
			case f.Type == Word: // it may be a URL with a password
				messages = append(messages, fmt.Sprintf("the value of [%s] is probably a mistake: %s", f.Key, advice))
			default:
				messages = append(messages, fmt.Sprintf("the value [%.100s] in [%s] is probably a mistake: %s", safetext.Redact(value), f.Key, advice))
			}
		}
	}
	return messages
}
