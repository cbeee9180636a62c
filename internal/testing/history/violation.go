package history

import "fmt"

// Violation is an answer that breaks a guarantee.
type Violation struct {
	Rule    string // revocation, creation, list, closing or learning
	Op      Op     // the answer
	Name    string // the name that a list has or lacks
	Because *Op    // the operation that the answer contradicts; nil if nobody had begun to create it
}

// String describes the violation and both operations.
func (v Violation) String() string {
	text := v.Rule + ": " + v.what() + "\n"
	if v.Because != nil {
		text += fmt.Sprintf("    %v\n", *v.Because)
	}
	return text + fmt.Sprintf("    %v", v.Op)
}

func (v Violation) what() string {
	made := v.Because != nil && v.Because.Kind == Create
	switch {
	case v.Rule == "creation":
		return "refused, although it had been created and nobody had begun to revoke it"
	case v.Rule == "list" && made:
		return fmt.Sprintf("the list lacks %q, which had been created and nobody had begun to revoke", v.Name)
	case v.Rule == "list" && v.Because == nil:
		return fmt.Sprintf("the list has %q, which nobody had begun to create", v.Name)
	case v.Rule == "list":
		return fmt.Sprintf("the list has %q, which had been revoked", v.Name)
	case v.Because == nil:
		return "accepted, although nobody had begun to create it"
	case v.Rule == "learning":
		return fmt.Sprintf("accepted by %s, which had obtained a lease after the revocation", v.Op.Node)
	case v.Rule == "closing":
		return fmt.Sprintf("still open %v after it had been revoked", v.Op.End-v.Because.End)
	}
	return fmt.Sprintf("accepted %v after it had been revoked", v.Op.Start-v.Because.End)
}
