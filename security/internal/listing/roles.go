package listing

import (
	"jeton/security/account"
	"jeton/security/query"
)

// RoleFields are the fields that a query for roles may use.
var RoleFields = query.Fields{
	"name":                     query.Keyword,
	"description":              query.Text,
	"metadata":                 query.Object,
	"applications.application": query.Keyword,
	"applications.privileges":  query.Keyword,
	"applications.resources":   query.Keyword,
}

// RoleRecord returns the RoleFields of a role.
func RoleRecord(name string, d *account.Descriptor) query.Record {
	var applications, privileges, resources []string
	for _, a := range d.Applications {
		applications = append(applications, a.Application)
		privileges = append(privileges, a.Privileges...)
		resources = append(resources, a.Resources...)
	}
	return query.Record{
		"_id":                      "role-" + name,
		"name":                     name,
		"description":              d.Description,
		"metadata":                 d.Metadata,
		"applications.application": applications,
		"applications.privileges":  privileges,
		"applications.resources":   resources,
	}
}
