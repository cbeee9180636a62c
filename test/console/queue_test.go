package console

import (
	"slices"
	"testing"

	"jeton/model/resource"
)

// queue is a kind of record that has only the plain pages.
type queue struct {
	Description string   `json:"description"`
	Order       string   `json:"order"`
	Durable     bool     `json:"durable"`
	Readers     []string `json:"readers"`
	Regions     []string `json:"regions,omitzero"`
}

func (queue) CheckForm(string) []string { return nil }

// addQueues must be called before a node starts.
func addQueues(t *testing.T) {
	known := resource.Kinds
	t.Cleanup(func() { resource.Kinds = known })
	resource.Kinds = append(slices.Clone(known), &resource.Kind{
		Name: "queue", Help: "A queue holds messages.", Path: "/_jeton/queue/:namespace/:name", Teams: true, Level: 4,
		New: func() resource.Settings { return new(queue) },
		Fields: []resource.Field{
			{Key: "description", Type: resource.Prose, Help: "What the queue is for."},
			{Key: "order", Type: resource.Word, Choices: []string{"newest", "oldest"}, Default: `"oldest"`, Help: "Which message comes first."},
			{Key: "durable", Type: resource.Bool, Default: "true", Help: "Messages survive a restart."},
			{Key: "readers", Type: resource.Names, Help: "Who reads it."},
			{Key: "regions", Type: resource.Limit, Help: "Where it is copied to."},
		},
	})
}
