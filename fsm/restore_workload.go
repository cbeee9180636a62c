package fsm

// workloads restores issuers, trusts and what belongs to them. Issuers and trusts admit callers,
// so they follow the rules of credentials, not those of roles.
func (p *planner) workloads(after *State) {
	after.issuers = merged(&p.report, p.present.issuers, p.backup.issuers, merge[*Issuer]{
		kind: KindIssuer, name: (*Issuer).key,
		both: asReviewed(p, takeIssuer, p.bothIssuers),
		gone: func(i *Issuer) (*Issuer, string) { return goneCredential(p, restoredIssuer(new(Issuer), i), 0) },
	})
	// A trust may have been changed to an issuer that the restore drops. A later issuer of that
	// name must not inherit it.
	withIssuer := func(t *Trust, what string) (*Trust, string) {
		if t != nil {
			if _, there := after.Issuer(t.Issuer); !there {
				return nil, Dropped
			}
		}
		return t, what
	}
	bothTrusts := asReviewed(p, p.takeTrust, p.bothTrusts)
	after.setTrusts(merged(&p.report, p.present.trusts, p.backup.trusts, merge[*Trust]{
		kind: KindTrust, name: (*Trust).key,
		both: func(present, backup *Trust) (*Trust, string) { return withIssuer(bothTrusts(present, backup)) },
		gone: func(t *Trust) (*Trust, string) { return withIssuer(goneCredential(p, t, 0)) },
	}))
	// No restore makes a used JWT usable again.
	d := new(draft)
	for used := range p.backup.UsedJWTs() {
		if _, there := after.UsedJWT(used.Digest); !there {
			after.usedJWTs = putIn(d, after.usedJWTs, used)
		}
	}
}

func (p *planner) bothIssuers(present, backup *Issuer) (*Issuer, string) {
	switch {
	case present.ID == backup.ID && present.ETag() == backup.ETag():
		return present, ""
	case p.asBackup:
		return restoredIssuer(present, backup), Overwritten
	default:
		return present, StaysAsIs
	}
}

// restoredIssuer returns the backup's issuer without the keys that it had fetched: their source
// may have withdrawn them since. The leader fetches them again.
func restoredIssuer(present, backup *Issuer) *Issuer {
	issuer := *backup
	issuer.Version, issuer.FetchError, issuer.FetchFailed = max(present.Version, backup.Version)+1, "", 0
	if !issuer.Pasted {
		issuer.inheritKeys(present)
	}
	return &issuer
}

func (p *planner) bothTrusts(present, backup *Trust) (*Trust, string) {
	switch {
	case present.ID == backup.ID && present.ETag() == backup.ETag():
		return present, "" // its LastUsed is newer
	case p.asBackup:
		return backup, Overwritten
	default:
		return present, StaysAsIs
	}
}

// tokenSettings gives the settings that are unset the backup's values. Without oauth.issuer, the
// trusts that were restored into a new cluster would admit nobody.
func (p *planner) tokenSettings(after *State) {
	if !p.asBackup {
		return // a setting that is unset here was reset on purpose
	}
	settings, backup := p.present.TokenSettings(), p.backup.TokenSettings()
	if len(settings.Audiences) == 0 && len(backup.Audiences) > 0 {
		settings.Audiences = backup.Audiences
		p.report.add(KindSetting, Overwritten, "oauth.audiences")
	}
	if settings.Issuer == "" && backup.Issuer != "" {
		settings.Issuer = backup.Issuer
		p.report.add(KindSetting, Overwritten, "oauth.issuer")
	}
	if settings.MaxLifetime == 0 && backup.MaxLifetime != 0 {
		settings.MaxLifetime = backup.MaxLifetime
		p.report.add(KindSetting, Overwritten, "service_token.max_lifetime")
	}
	after.setTokenSettings(settings)
}
