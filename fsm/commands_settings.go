package fsm

// PutSettings changes the settings whose fields are not nil; zero resets a setting to its
// default.
type PutSettings struct {
	// Was is the version from which Outstanding was derived. If the settings have
	// another version, the command changes nothing.
	Was         uint64  `json:"was"`
	Consistency *string `json:"consistency,omitempty"`
	Lease       *int64  `json:"lease,omitempty"`   // milliseconds
	MaxAge      *int64  `json:"max_age,omitempty"` // milliseconds
	// Outstanding is how long answers under the settings of that version may
	// outlive them, in milliseconds.
	Outstanding int64 `json:"outstanding"`

	// These change TokenSettings.
	Issuer      *string   `json:"issuer,omitempty"`
	Audiences   *[]string `json:"audiences,omitempty"`    // a pointer keeps the type comparable
	MaxLifetime *int64    `json:"max_lifetime,omitempty"` // milliseconds
	// IfNoIssuer makes the command change nothing if the cluster has an issuer by then.
	IfNoIssuer bool `json:"if_no_issuer,omitempty"`

	Budget *int64 `json:"budget,omitempty"` // bytes; see State.Budget
}

func (c *PutSettings) apply(next *State) Code {
	before := next.Settings()
	if before.Version != c.Was || (c.IfNoIssuer && next.TokenSettings().Issuer != "") {
		return Changed
	}
	settings := before
	assign(&settings.Consistency, c.Consistency)
	assign(&settings.Lease, c.Lease)
	assign(&settings.MaxAge, c.MaxAge)
	rest := c.applyToTokens(next)
	if c.Budget != nil && *c.Budget != next.budget.Bytes {
		next.budget.Bytes, rest = *c.Budget, OK
	}
	if settings == before {
		return rest
	}
	// Answers under the settings before those may be valid for even longer.
	settings.Outstanding = max(before.Outstanding, c.Outstanding)
	settings.Version = next.index
	next.settings = &settings
	return OK
}

func (c *PutSettings) applyToTokens(next *State) Code {
	before := next.TokenSettings()
	settings := before
	assign(&settings.Issuer, c.Issuer)
	assign(&settings.Audiences, c.Audiences)
	assign(&settings.MaxLifetime, c.MaxLifetime)
	if sameRecord(&settings, &before) {
		return Unchanged
	}
	next.setTokenSettings(settings)
	return OK
}

func assign[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

// SettleSettings records that no answer under earlier settings is still valid.
type SettleSettings struct {
	Version uint64 `json:"version"` // of the settings that were waited for
}

func (c *SettleSettings) apply(next *State) Code {
	settings := next.Settings()
	switch {
	case settings.Version != c.Version:
		return Changed
	case settings.Outstanding == 0:
		return Unchanged
	}
	settings.Outstanding = 0
	next.settings = &settings
	return OK
}

// PutAutopilotSettings changes the autopilot settings whose fields are not nil; zero
// resets a setting to its default.
type PutAutopilotSettings struct {
	CleanupDeadServers  *string `json:"cleanup_dead_servers,omitempty"`
	DeadServerThreshold *int64  `json:"dead_server_last_contact_threshold,omitempty"` // milliseconds
	LastContact         *int64  `json:"last_contact_threshold,omitempty"`             // milliseconds
	MaxTrailingLogs     *int64  `json:"max_trailing_logs,omitempty"`
	MinQuorum           *int64  `json:"min_quorum,omitempty"`
	Stabilization       *int64  `json:"server_stabilization_time,omitempty"` // milliseconds
	Repair              *string `json:"repair,omitempty"`
	ReplaceSlowLeader   *string `json:"replace_slow_leader,omitempty"`
	// Settings is the rest of the same request. Either all of it is applied or nothing.
	Settings *PutSettings `json:"settings,omitempty"`
}

func (c *PutAutopilotSettings) apply(next *State) Code {
	rest := Unchanged
	if c.Settings != nil {
		if rest = c.Settings.apply(next); rest == Changed {
			return Changed
		}
	}
	before := next.Autopilot()
	settings := before
	assign(&settings.CleanupDeadServers, c.CleanupDeadServers)
	assign(&settings.DeadServerThreshold, c.DeadServerThreshold)
	assign(&settings.LastContact, c.LastContact)
	assign(&settings.MaxTrailingLogs, c.MaxTrailingLogs)
	assign(&settings.MinQuorum, c.MinQuorum)
	assign(&settings.Stabilization, c.Stabilization)
	assign(&settings.Repair, c.Repair)
	assign(&settings.ReplaceSlowLeader, c.ReplaceSlowLeader)
	if settings == before {
		return rest
	}
	next.autopilot = &settings
	return OK
}
