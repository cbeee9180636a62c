package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"jeton/auth"
	"jeton/model/resource"
	"jeton/model/rolemapping"
)

// roleMappings responds as Elasticsearch does, with an object that has each mapping by its name.
func (s *server) roleMappings(ctx context.Context, r *request) (answer, error) {
	names, body := r.names("name"), object{}
	var only resource.Name
	if len(names) == 1 {
		only = resource.Name(names)
	}
	records, err := s.store.Records.Records(ctx, r.who, resource.RoleMappings, only)
	if _, missing := errors.AsType[*auth.NotFoundError](err); missing {
		err = nil // the response is an empty object
	}
	for _, record := range records {
		if names != nil && !slices.Contains(names, record.Name) {
			continue
		}
		mapping := record.Settings.(*rolemapping.Mapping)
		if mapping.Metadata == nil {
			mapping.Metadata = json.RawMessage("{}")
		}
		body = append(body, member{record.Name, mapping})
	}
	return foundSome(body, names), err
}

// storedRoleMapping is Elasticsearch's response to a PUT, with any warnings beside it.
func storedRoleMapping(result createdWithWarnings) answer {
	body := object{{"role_mapping", created{result.Created}}}
	if result.Warnings != nil {
		body = append(body, member{"warnings", result.Warnings})
	}
	return ok(body)
}

// withoutTemplates refuses role templates with the reason. It accepts an empty list, which some clients send.
func (p *parser) withoutTemplates(fields func(key string) any) func(key string) any {
	return func(key string) any {
		if key != "role_templates" {
			return fields(key)
		}
		return reader(func() error {
			var templates []json.RawMessage
			if err := p.field(key, &templates); err != nil || len(templates) == 0 {
				return err
			}
			return illegalArgument("[role_templates] are not supported, because the provider would choose the roles; name them in [roles], with one mapping for each group")
		})
	}
}
