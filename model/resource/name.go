package resource

import (
	"slices"
	"strings"
)

// Name identifies a record among those of its kind. It has one part for each parameter of the
// kind's Path, such as the namespace, the service and the name of a trust.
type Name []string

// String joins the parts with slashes, as files and commands write a name.
func (n Name) String() string { return strings.Join(n, "/") }

// Last returns the last part.
func (n Name) Last() string { return n[len(n)-1] }

// Parameters returns the names of the parameters in the kind's Path, in their order.
func (k *Kind) Parameters() (names []string) {
	for segment := range strings.SplitSeq(k.Path, "/") {
		if name, is := strings.CutPrefix(segment, ":"); is {
			names = append(names, name)
		}
	}
	return names
}

// Split is the reverse of Name.String. Parts that the text lacks are empty, and the last part keeps
// any further slashes, so that validation refuses both.
func (k *Kind) Split(text string) Name {
	name := make(Name, strings.Count(k.Path, "/:"))
	copy(name, strings.SplitN(text, "/", len(name)))
	return name
}

// Owner returns the NAMESPACE/NAME that a delegation must cover, or "" if the kind is not Owned.
func (k *Kind) Owner(name Name) string {
	if !k.Owned() {
		return ""
	}
	return name[:2].String()
}

// Example returns the name of the record that the Examples of other kinds refer to.
func (k *Kind) Example() Name { return slices.Repeat(Name{"example"}, len(k.Parameters())) }

// Ref identifies a record.
type Ref struct {
	Kind *Kind
	Name string
}

// Needs returns the records that must exist before this one is put: those that its fields refer to,
// and its parent.
func (k *Kind) Needs(name Name, settings Settings) (needed []Ref) {
	for _, f := range k.Fields {
		if f.Refers != nil {
			needed = append(needed, Ref{f.Refers, Value[string](BodyOf(settings), f.Key)})
		}
	}
	if k.Parent != nil {
		needed = append(needed, Ref{k.Parent, name[:len(name)-1].String()})
	}
	return needed
}

// HasDependents reports whether other records can need one of this kind. Deleting it then takes force.
func (k *Kind) HasDependents() bool {
	return slices.ContainsFunc(Kinds, func(other *Kind) bool {
		return other.Parent == k || slices.ContainsFunc(other.Fields, func(f Field) bool { return f.Refers == k })
	})
}
