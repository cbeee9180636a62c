// Package query is the search of Elasticsearch's security query APIs
// (_security/_query/user, role and service): it reads a search body and finds the records
// that match.
//
// Everything here is a pure value. The package does not know what a record represents,
// who is searching, where records are stored, or how hits are shown.
//
// A body is read completely before any record is looked at, so a parsed search fails only
// if its context ends. Sizes, depths and counts are limited, and so is the time for each
// record.
//
// Nothing is scored: boosts are ignored.
package query
