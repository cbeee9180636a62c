// Package stored converts between the records of the replicated state and the settings that users
// read and write.
package stored

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/trust"
	"jeton/model/workload"
)

func AccountSettings(a *fsm.ServiceAccount) *account.Settings {
	return Decoded(resource.Accounts, &account.Settings{Roles: a.Roles, Enabled: !a.Disabled, Description: a.Description}, a.Added)
}

func TrustSettings(t *fsm.Trust) trust.Trust {
	return *Decoded(resource.Trusts, &trust.Trust{Issuer: t.Issuer, Claims: t.Claims, Roles: t.Roles, SingleUse: t.SingleUse, Description: t.Description}, t.Added)
}

// IssuerSource returns the settings of a record, without its pasted keys.
func IssuerSource(i *fsm.Issuer) trust.Issuer {
	return *Decoded(resource.Issuers, &trust.Issuer{
		Preset: i.Preset, URL: i.URL, Audience: i.Audience,
		JWKSURL: i.JWKSURL, CA: i.CA, BearerTokenFile: i.BearerTokenFile, AllowPrivate: i.AllowPrivate,
	}, i.Added)
}

// IssuerSettings returns the settings with which PutIssuer would leave the record unchanged.
func IssuerSettings(i *fsm.Issuer) trust.Issuer {
	settings := IssuerSource(i)
	if i.Pasted {
		keys := []json.RawMessage{}
		for _, k := range i.Keys {
			keys = append(keys, k.JWK)
		}
		settings.JWKS, _ = json.Marshal(map[string][]json.RawMessage{"keys": keys}) // the state holds only valid JSON
	}
	return settings
}

// SortedSettings is IssuerSettings with the keys in one order, because their order means nothing.
func SortedSettings(i fsm.Issuer) trust.Issuer {
	i.Keys = slices.SortedFunc(slices.Values(i.Keys), func(a, b fsm.IssuerKey) int { return bytes.Compare(a.JWK, b.JWK) })
	return IssuerSettings(&i)
}

func KeyRecords(keys []workload.Key) (records []fsm.IssuerKey) {
	for _, k := range keys {
		records = append(records, fsm.IssuerKey{Thumbprint: k.Thumbprint, JWK: k.JWK})
	}
	return records
}

// Added returns the settings for which the record of an older kind has no dedicated fields.
func Added(kind *resource.Kind, settings resource.Settings) fsm.Fields {
	if fields, level := kind.Since(fsm.GenericLevel, settings); len(fields) > 0 {
		return Encoded(fields, level)
	}
	return fsm.Fields{}
}

func Encoded(fields resource.Body, level int) fsm.Fields {
	text, _ := json.Marshal(fields) // each value is valid JSON
	return fsm.Fields{Level: level, JSON: text}
}

// Decoded completes settings with stored fields, and with the defaults of those that are not stored.
func Decoded[S resource.Settings](kind *resource.Kind, settings S, stored fsm.Fields) S {
	for _, f := range kind.Fields {
		if f.Default != "" && max(kind.Level, f.Level) >= fsm.GenericLevel {
			_ = json.Unmarshal(fmt.Appendf(nil, `{%q: %s}`, f.Key, f.Default), settings) // a test of the table checks it
		}
	}
	if stored.JSON != nil {
		_ = json.Unmarshal(stored.JSON, settings) // encoded wrote it, at a level that this release knows
	}
	return settings
}
