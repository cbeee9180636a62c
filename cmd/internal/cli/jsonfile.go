package cli

import (
	"encoding/json"
	"fmt"
	"strings"

	"jeton/internal/text/strictjson"
)

// ReadJSONObject reads a file with one JSON object, such as the example. The node checks what is in it.
func (p *Program) ReadJSONObject(path string, limit int, example string) (json.RawMessage, error) {
	text, err := p.ReadText(path, limit)
	if err != nil {
		return nil, err
	}
	if path == "-" {
		path = "stdin"
	}
	if mistake := strictjson.FindMistake(text); mistake != nil {
		return nil, fmt.Errorf("%s is not JSON: %w", path, mistake)
	}
	object := json.RawMessage(strings.TrimSpace(text))
	if object[0] != '{' {
		return nil, fmt.Errorf("%s must contain a JSON object, such as %s", path, example)
	}
	return object, nil
}
