package oidc

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"jeton/internal/system/localfile"
	"jeton/internal/text/strictjson"
	"jeton/model/workload"
)

const keySetAdvice = "give the setting [op.jwkset_path] the provider's current keys, or remove it to use those of the discovery document"

func (c Config) keysInFile() bool { return c.KeySet != "" && !IsHTTPS(c.KeySet) }

// checkSignature reads the keys each time: sign-ins are rare, and a new or withdrawn key then counts at once.
func (p *Provider) checkSignature(ctx context.Context, m *metadata, signed *workload.Signed) error {
	keys, err := p.keys(ctx, m)
	switch {
	case err != nil && p.cfg.keysInFile(): // it names the node's files
		return errors.New("this node cannot read the provider's keys: an administrator can see why with jeton status")
	case err != nil:
		return err
	case slices.ContainsFunc(keys, signed.Verify):
		p.outdated.Store(nil)
		return nil
	case p.cfg.KeySet == "":
		return errors.New("none of the provider's keys has signed it")
	}
	p.outdated.Store(&keys)
	return errors.New("none of the configured keys has signed it: " + keySetAdvice)
}

func (p *Provider) keys(ctx context.Context, m *metadata) (keys []workload.Key, err error) {
	var set json.RawMessage
	switch {
	case p.cfg.KeySet == "":
		err = p.getJSON(ctx, m.Keys, &set)
	case p.cfg.keysInFile():
		return readKeyFile(p.cfg.KeySet)
	default:
		err = p.getJSON(ctx, p.cfg.KeySet, &set)
	}
	if err == nil {
		keys, _, err = workload.ParseKeySet(set)
	}
	switch {
	case err == nil:
		return keys, nil
	case p.cfg.KeySet != "":
		return nil, fmt.Errorf("cannot read the keys at the URL in the setting [op.jwkset_path]: %w", err)
	}
	return nil, fmt.Errorf("cannot read the provider's keys: %w", err)
}

func readKeyFile(path string) (keys []workload.Key, err error) {
	var text string
	data, err := localfile.Read(path)
	if err == nil {
		text, err = localfile.Decode(data)
	}
	if mistake := strictjson.FindMistake(text); mistake != nil && err == nil {
		err = fmt.Errorf("%w; the file must have the JWK set as the provider publishes it", mistake)
	}
	if err == nil {
		keys, _, err = workload.ParseKeySet([]byte(text))
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the keys in %s, the file in the setting [op.jwkset_path]: %w", path, err)
	}
	return keys, nil
}

// keySetProblem says why the keys of op.jwkset_path cannot be used. It does not wait for the provider.
func (p *Provider) keySetProblem() (err error) {
	keys := p.latest.Load().keys
	if p.cfg.keysInFile() {
		keys, err = readKeyFile(p.cfg.KeySet)
	}
	same := func(a, b workload.Key) bool { return bytes.Equal(a.JWK, b.JWK) }
	if outdated := p.outdated.Load(); outdated != nil && slices.EqualFunc(*outdated, keys, same) {
		return errors.New("the provider signs with a key that is not configured: " + keySetAdvice)
	}
	return err
}
