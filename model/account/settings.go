package account

import (
	"fmt"
	"unicode/utf16"
)

// Settings are what a caller decides about a user-managed service account.
type Settings struct {
	Roles       []string `json:"roles"`
	Enabled     bool     `json:"enabled"`
	Description *string  `json:"description,omitempty"` // nil: none
}

// The limits of Settings. A description is counted in UTF-16 units.
const (
	MaxRoles              = 1000
	maxAccountDescription = 1000
)

// CheckForm returns everything that is wrong with the settings. CheckServiceName checks the name.
func (a Settings) CheckForm(string) (faults []string) {
	for _, name := range a.Roles {
		if err := CheckName("role", name); err != nil {
			faults = append(faults, err.Error())
			break // the text is the same for every name
		}
	}
	if n := len(a.Roles); n > MaxRoles {
		faults = append(faults, fmt.Sprintf("a service account may not have more than %d roles, but [%d] were given", MaxRoles, n))
	}
	if a.Description != nil {
		if n := len(utf16.Encode([]rune(*a.Description))); n > maxAccountDescription {
			faults = append(faults, fmt.Sprintf("a service account description may not be more than %d characters long, but [%d] were given", maxAccountDescription, n))
		}
	}
	return faults
}
