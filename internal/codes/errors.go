package codes

import "errors"

// This file names the errors that commands act on, so that no command depends on an error's words.
// Nodes send the codes in the header X-Jeton-Error, so a code never changes. List a new code in
// httpapi/openapi/openapi.yml.

// Code identifies a kind of error. It is also a target for errors.Is.
type Code string

// The codes.
const (
	Other             Code = "other"
	DuplicateURL      Code = "duplicate_url"
	ExpiryRequired    Code = "expiry_required"
	Forbidden         Code = "forbidden"
	LeftoverTokens    Code = "leftover_tokens"
	NotBackup         Code = "not_backup"
	NotServiceAccount Code = "not_service_account"
	ReservedMetadata  Code = "reserved_metadata"
	ReservedNamespace Code = "reserved_namespace"
	ReservedRole      Code = "reserved_role"
	ReservedUser      Code = "reserved_user"
	SettingTooLow     Code = "setting_too_low"
	TokenNamePattern  Code = "token_name_pattern"
	TokensDisabled    Code = "tokens_disabled"
	Unconfirmed       Code = "unconfirmed"
	UndeletableUser   Code = "undeletable_user"
	UnknownField      Code = "unknown_field"
	UnknownIssuer     Code = "unknown_issuer"
	UnknownKind       Code = "unknown_kind"
	UnknownParameter  Code = "unknown_parameter"
	UnknownPrivilege  Code = "unknown_privilege"
	UnknownRoleField  Code = "unknown_role_field"
	UnknownRoute      Code = "unknown_route"
	UnknownSetting    Code = "unknown_setting"
	UnknownUser       Code = "unknown_user"
)

func (c Code) Error() string { return string(c) }

// Wrap returns an error with this code and the message of err.
func (c Code) Wrap(err error) error { return &codedError{err, c} }

// Of returns the code that Wrap gave to err, or Other.
func Of(err error) Code {
	if coded, ok := errors.AsType[*codedError](err); ok {
		return coded.code
	}
	return Other
}

type codedError struct {
	error
	code Code
}

func (e *codedError) Is(target error) bool { return target == e.code }
func (e *codedError) Unwrap() error        { return e.error }

// FieldError names the field that Err is about, and the object that contains the field.
type FieldError struct {
	Err           error
	Field, Object string
}

func (e *FieldError) Error() string { return e.Err.Error() }
func (e *FieldError) Unwrap() error { return e.Err }
