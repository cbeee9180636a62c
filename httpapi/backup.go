package httpapi

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"time"

	"jeton/auth"
	"jeton/httpapi/response"
	"jeton/internal/codes"
	"jeton/model/token"
	"jeton/ops"
)

// saveBackup streams a backup. With a `passphrase`, the backup includes the CA's key, encrypted.
// The passphrase is in the body, where no proxy logs it.
func (s *server) saveBackup(ctx context.Context, r *request) (answer, error) {
	var passphrase string
	if err := r.decodeBody("backup_request", map[string]any{"passphrase": &passphrase}); err != nil {
		return answer{}, err
	}
	b, err := s.ops.SaveBackup(ctx, r.who, token.SecretFrom(passphrase))
	return answer{status: http.StatusOK, stream: func(w io.Writer) error {
		_, err := b.WriteTo(w)
		return err
	}}, err
}

// confirmHeader confirms a restore. It is no parameter, because 0.9.0 refuses unknown ones.
const confirmHeader = "X-Jeton-Confirm"

// restoreBackup restores the backup in the body. A JSON object with the `passphrase` may precede
// it, on a line of its own.
func (s *server) restoreBackup(ctx context.Context, r *request) (answer, error) {
	// The line may be as long as the body of a save, or as the longest passphrase file that
	// `jeton backup restore` reads, with every byte escaped.
	maxLine := max(s.maxContentLength, 512<<10)
	if err := ops.CheckBackupSize(r.stream.size - maxLine + 1); err != nil {
		return answer{}, restoreFault(err) // before the client has sent anything
	}
	body := bufio.NewReaderSize(r.stream, 64<<10)
	passphrase, skipped, err := readPassphrase(body, maxLine)
	if err != nil {
		return answer{}, err
	}
	report, err := s.ops.RestoreBackup(ctx, r.who, ops.RestoreRequest{
		ID:         r.params["id"],
		BringBack:  r.flag("bring_back"),
		DryRun:     r.flag("dry_run"),
		Confirmed:  r.header.Get(confirmHeader) == "true",
		Passphrase: token.SecretFrom(passphrase),
		Body:       body,
		Size:       max(0, r.stream.size-skipped),
	})
	return ok(restoreBodyOf(report)), restoreFault(err)
}

// restoreFault gives a backup that is too large the status of any body that is.
func restoreFault(err error) error {
	if e, tooLarge := errors.AsType[*ops.TooLargeError](err); tooLarge {
		return &fault{status: http.StatusRequestEntityTooLarge, kind: "content_too_long_exception", reason: e.Reason}
	}
	return err
}

// lastRestore reports what the restore with this id did, or the last one.
func (s *server) lastRestore(ctx context.Context, r *request) (answer, error) {
	report, err := s.ops.LastRestore(ctx, r.who, r.segment("id"))
	return ok(restoreBodyOf(report)), err
}

// readPassphrase reads the line before a backup, if there is one, and returns how many bytes
// precede the backup. No error may quote that line.
func readPassphrase(body *bufio.Reader, limit int64) (passphrase string, skipped int64, err error) {
	if first, _ := body.Peek(len(byteOrderMark)); string(first) == byteOrderMark {
		n, _ := body.Discard(len(byteOrderMark))
		skipped = int64(n)
	}
	if first, err := body.Peek(1); err != nil || first[0] != '{' {
		return "", skipped, nil // RestoreBackup reports what is wrong
	}
	var line []byte
	for err = bufio.ErrBufferFull; errors.Is(err, bufio.ErrBufferFull) && int64(len(line)) <= limit; {
		var part []byte
		part, err = body.ReadSlice('\n')
		line = append(line, part...)
	}
	if err != nil {
		return "", 0, unparsable("the line before the backup is longer than any passphrase, or the backup is missing")
	}
	var encoded string // for a passphrase that is not UTF-8, which JSON cannot carry
	err = decodeObject("restore_request", bytes.TrimSpace(line), map[string]any{"passphrase": &passphrase, "passphrase_base64": &encoded})
	if err == nil && encoded != "" {
		raw, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil || passphrase != "" {
			return "", 0, unparsable("[passphrase_base64] must be base64, and cannot be combined with [passphrase]")
		}
		passphrase = string(raw)
	}
	return passphrase, skipped + int64(len(line)), err
}

func restoreBodyOf(r ops.RestoreReport) response.Restore {
	body := response.Restore{
		ID: r.ID, At: timestamp(r.At), By: r.By.Principal, DryRun: r.DryRun, BringBack: r.BringBack, Foreign: r.Foreign,
		Backup: response.Backup{
			ClusterUUID: r.Source.ClusterUUID, ClusterName: r.Source.ClusterName, Index: r.Source.Index,
			Made: timestamp(r.Source.Made), Version: r.Source.Version,
		},
		ElasticPassword: r.ReservedPassword, CA: string(r.CA), Counts: response.Counts(r.Counts), Records: []response.RestoredRecords{},
	}
	for _, l := range r.Listings {
		body.Records = append(body.Records, response.RestoredRecords{Kind: l.Kind, What: l.What, Total: l.Total, Names: append([]string{}, l.Names...)})
	}
	if due := r.DueTokens; due.Recovering.Total+due.Expired.Total > 0 {
		body.DueTokens = response.DueTokens{Recovering: tokenNamesOf(due.Recovering), Expired: tokenNamesOf(due.Expired)}
	}
	if e := r.EnrolledTokens; e.Deleted.Total+e.Reset.Total+e.Foreign.Total > 0 {
		body.EnrolledTokens = response.EnrolledTokens{Deleted: tokenNamesOf(e.Deleted), Reset: tokenNamesOf(e.Reset), Foreign: tokenNamesOf(e.Foreign)}
	}
	return body
}

func tokenNamesOf(l ops.TokenNames) response.TokenNames {
	return response.TokenNames{Total: l.Total, Names: append([]string{}, l.Names...)}
}

// timestamp formats Unix milliseconds as RFC 3339.
func timestamp(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

// maxPlanned bounds each list of names in a refusal, because clients read only the beginning of an error. A dry
// run has more names.
const maxPlanned = 100

func restoreUnconfirmed(_ *request, e *ops.UnconfirmedError) *fault {
	plan := restoreBodyOf(e.Plan)
	for i := range plan.Records {
		names := &plan.Records[i].Names
		*names = (*names)[:min(len(*names), maxPlanned)]
	}
	f := conflict(e)
	f.code, f.root, f.extra = codes.Unconfirmed, conflict(e), object{{"plan", plan}}
	return f
}

func restoreUnknown(_ *request, e *ops.RestoreError) *fault {
	return &fault{
		status: http.StatusInternalServerError,
		kind:   "outcome_unknown_exception",
		reason: auth.ErrOutcomeUnknown.Error() + ": the restore may or may not have happened. To find out, look at GET " + restorePath + "/" + e.ID +
			". Whatever that shows, a node may still use the previous state until this request succeeds: send it again with [?id=" + e.ID + "], which is safe",
		extra: object{{"restore_id", e.ID}},
	}
}
