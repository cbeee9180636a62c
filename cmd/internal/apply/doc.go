// Package apply makes a cluster's roles, and its records of the kinds in package resource, match
// YAML files.
//
// [Read] turns the files into the wanted records. [NewPlan] compares them with the actual ones,
// and has no side effects. [Prepare] lets the cluster check that plan, and [Plan.Run] carries it
// out. Every change names the version of the record that was planned for, so the cluster
// refuses it if somebody else got there first. [Export] writes the actual records as a file.
package apply
