package query

import (
	"jeton/model/account"
)

// RoleFields are the fields that a query for roles may use.
var RoleFields = Fields{
	"name":                     Keyword,
	"description":              Text,
	"metadata":                 Object,
	"applications.application": Keyword,
	"applications.privileges":  Keyword,
	"applications.resources":   Keyword,
}

// RoleRecord returns the RoleFields of a role.
func RoleRecord(name string, d *account.Descriptor) Record {
	var applications, privileges, resources []string
	for _, a := range d.Applications {
		applications = append(applications, a.Application)
		privileges = append(privileges, a.Privileges...)
		resources = append(resources, a.Resources...)
	}
	return Record{
		"_id":                      "role-" + name,
		"name":                     name,
		"description":              d.Description,
		"metadata":                 d.Metadata,
		"applications.application": applications,
		"applications.privileges":  privileges,
		"applications.resources":   resources,
	}
}
