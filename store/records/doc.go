// Package records puts, deletes and reads the kinds of records in package resource: service accounts, issuers, trusts,
// services and role mappings. A [Rehearsal] runs the same code as a dry run.
//
// The package stores the settings of a service, but must not know who calls it. A dry run asks [Callers] for that.
package records
