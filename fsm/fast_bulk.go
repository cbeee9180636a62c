package fsm

import (
	"bytes"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"unique"
)

// This file extends fast.go to backups, and to the log entries of restores and bulk revocations. Most records of
// a large backup are service tokens and the receipts of imports, and a restore reads each record several times.

// AppendJSON appends what json.Marshal returns for the record.
func (r Restorable) AppendJSON(b []byte) ([]byte, error) {
	var fast []byte
	switch r {
	case Restorable{}:
	case Restorable{ServiceToken: r.ServiceToken}:
		fast = appendServiceToken(append(b, `{"service_token":`...), r.ServiceToken)
	case Restorable{OAuthToken: r.OAuthToken}:
		fast = appendOAuthToken(append(b, `{"oauth_token":`...), r.OAuthToken)
	case Restorable{UsedJWT: r.UsedJWT}:
		fast = appendUsedJWT(append(b, `{"used_jwt":`...), r.UsedJWT)
	}
	if fast != nil {
		return append(fast, '}'), nil
	}
	data, err := json.Marshal(r)
	return append(b, data...), err
}

// appendUsedJWT appends the JSON of the record, or returns nil if a string needs escaping.
func appendUsedJWT(b []byte, u *UsedJWT) []byte {
	if !plain(u.Digest) || !plain(u.Account) {
		return nil
	}
	b = append(append(b, `{"digest":"`...), u.Digest...)
	b = strconv.AppendInt(append(b, `","until":`...), u.Until, 10)
	if u.Account != "" {
		b = append(append(append(b, `,"account":"`...), u.Account...), '"')
	}
	return append(b, '}')
}

// ScanRestorable reads a line that has a common record in the form that AppendJSON writes. If it returns false,
// the caller must use encoding/json.
func ScanRestorable(text string) (Restorable, bool) {
	s := scanner{text: text}
	r := s.restorable()
	return r, !s.failed && s.text == "\n"
}

// restorable reads a service token or a used JWT. The state keeps the strings of a used JWT, so they are copied
// to let the rest of the input be freed.
func (s *scanner) restorable() (r Restorable) {
	switch {
	case s.skip(`{"service_token":`):
		r.ServiceToken = new(s.serviceToken())
	case s.skip(`{"used_jwt":{"digest":"`):
		r.UsedJWT = &UsedJWT{Digest: strings.Clone(s.string())}
		s.expect(`,"until":`)
		r.UsedJWT.Until = s.number()
		if s.skip(`,"account":"`) {
			r.UsedJWT.Account = unique.Make(s.string()).Value() // many receipts share an account
		}
		s.expect(`}`)
	default:
		s.failed = true
	}
	s.expect(`}`)
	return r
}

// encodeStage is encodeJSON for a proposal that ends with the records of c.
func encodeStage(p Proposal, c StageRestore) ([]byte, error) {
	const end, usualRecord = `]}}`, 320 // usualRecord is in bytes
	records := c.Records
	c.Records, p.Command = []Restorable{}, &c
	head, err := encodeJSON(p)
	head, isLast := bytes.CutSuffix(head, []byte(end))
	if err == nil && (!isLast || !bytes.HasSuffix(head, []byte(`"records":[`))) {
		err = errors.New("log entry: the records of a restore are not its last field")
	}
	data := append(make([]byte, 0, len(head)+len(records)*usualRecord), head...)
	for i := 0; i < len(records) && err == nil; i++ {
		data, err = records[i].AppendJSON(data)
		data = append(data, ',')
	}
	return append(data[:len(data)-1], end...), err
}

// scanEntry reads the commands that come in bulk, in the form that encodeJSON writes. If it returns false, the
// caller must use encoding/json.
func scanEntry(text string) (p Proposal, ok bool) {
	s := scanner{text: text}
	s.expect(`{"id":"`)
	p.ID = strings.Clone(s.string()) // it is kept for longer than the rest
	s.expect(`,"seen":`)
	p.Seen = uint64(s.number())
	switch {
	case s.skip(`,"type":"stage_restore","command":{"stage":"`):
		p.Command = s.stageRestore()
	case s.skip(`,"type":"delete_service_token","command":{"account":"`):
		c := &DeleteServiceToken{Account: s.string()}
		s.expect(`,"name":"`)
		c.Name, p.Command = s.string(), c
	}
	return p, p.Command != nil && !s.failed && s.text == `}}`
}

func (s *scanner) stageRestore() *StageRestore {
	c := &StageRestore{Stage: strings.Clone(s.string())}
	s.expect(`,"seq":`)
	c.Seq = int(s.number())
	s.expect(`,"now":`)
	c.Now = s.number()
	s.expect(`,"digest":"`)
	c.Digest = s.string()
	s.expect(`,"records":[`)
	c.Records = make([]Restorable, 0, strings.Count(s.text, `}},{`)+1)
	for more := true; more && !s.failed; more = s.skip(`,`) {
		c.Records = append(c.Records, s.anyRestorable())
	}
	s.expect(`]`)
	return c
}

// maxScannedRecord bounds a record for anyRestorable, in bytes. A longer record could be within the nesting limit
// of encoding/json by itself and exceed it inside its entry, which older releases would refuse.
const maxScannedRecord = 16 << 10

// anyRestorable uses encoding/json for a rare record, so that the other records of its entry stay fast.
func (s *scanner) anyRestorable() Restorable {
	start := s.text
	if r := s.restorable(); !s.failed {
		return r
	}
	var r Restorable
	d := json.NewDecoder(strings.NewReader(start[:min(len(start), maxScannedRecord)]))
	d.DisallowUnknownFields()
	s.failed = d.Decode(&r) != nil
	s.text = start[d.InputOffset():]
	return r
}
