package stored

import (
	"bytes"
	"encoding/json"
	"slices"

	"jeton/fsm"
	"jeton/model/account"
)

// Definitions returns the resolver of application privileges for a state.
func Definitions(state *fsm.State) account.Resolver {
	return func(application, privilege string) []string {
		if p, ok := state.ApplicationPrivilege(application, privilege); ok {
			return p.Actions
		}
		return nil
	}
}

// PrivilegeRecords checks all privileges, and returns their records or the reasons to refuse them.
func PrivilegeRecords(privileges []account.ApplicationPrivilege) (records []fsm.ApplicationPrivilege, reasons []string, err error) {
	seen := map[[2]string]bool{}
	for _, p := range privileges {
		if err := p.Check(); err != nil {
			reasons = append(reasons, err.Error())
			continue
		}
		key := [2]string{p.Application, p.Name}
		if seen[key] {
			reasons = append(reasons, "privilege ["+p.Name+"] of application ["+p.Application+"] is defined twice")
		}
		seen[key] = true
		record := fsm.ApplicationPrivilege{Application: p.Application, Name: p.Name, Actions: p.Actions}
		if len(p.Metadata) > 0 {
			metadata, err := json.Marshal(p.Metadata)
			if err != nil {
				return nil, nil, err
			}
			record.Metadata = metadata
		}
		records = append(records, record)
	}
	return records, reasons, nil
}

// Privileges lists the privileges of an application ("" means all) with these names (nil means all).
func Privileges(state *fsm.State, application string, names []string) []account.ApplicationPrivilege {
	records := privilegesNamed(state, application, names)
	list := make([]account.ApplicationPrivilege, 0, len(records))
	for _, p := range records {
		list = append(list, shownPrivilege(p))
	}
	return list
}

// privilegesNamed returns the records that Privileges lists.
func privilegesNamed(state *fsm.State, application string, names []string) (records []*fsm.ApplicationPrivilege) {
	switch {
	case application == "":
		for p := range state.ApplicationPrivileges() {
			if names == nil || slices.Contains(names, p.Name) {
				records = append(records, p)
			}
		}
	case names == nil:
		records = slices.Collect(state.ApplicationPrivilegesOf(application))
	default:
		for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
			if p, ok := state.ApplicationPrivilege(application, name); ok {
				records = append(records, p)
			}
		}
	}
	return records
}

func shownPrivilege(p *fsm.ApplicationPrivilege) account.ApplicationPrivilege {
	shown := account.ApplicationPrivilege{Application: p.Application, Name: p.Name, Actions: slices.Clone(p.Actions)}
	metadata := json.NewDecoder(bytes.NewReader(p.Metadata))
	metadata.UseNumber() // a float64 would lose digits
	if metadata.Decode(&shown.Metadata) != nil || shown.Metadata == nil {
		shown.Metadata = map[string]any{}
	}
	return shown
}
