package httpapi

import (
	"context"

	"jeton/model/service"
)

// serviceCallers sends a service.Callers while it is written, because it may have megabytes.
func (s *server) serviceCallers(ctx context.Context, r *request) (answer, error) {
	all, list, err := s.protect.CallersSeq(ctx, r.who, r.segment("namespace")+"/"+r.segment("name"))
	body := object{{"since", all.Since}, {"complete", all.Complete}}
	if len(all.MissingNodes) > 0 {
		body = append(body, member{"missing_nodes", all.MissingNodes})
	}
	callers := arrayOf(list, func(c service.Calls) service.Calls { return c })
	return long(append(body, object{{"mode", all.Mode}, {"callers", callers}, {"unused_rules", all.UnusedRules}}...)), err
}

func (s *server) accountCalls(ctx context.Context, r *request) (answer, error) {
	calls, err := s.protect.AccountCalls(ctx, r.who, r.segment("namespace")+"/"+r.segment("service"))
	return ok(calls), err
}

func (s *server) callSummary(ctx context.Context, r *request) (answer, error) {
	if name, given := r.params["service"]; given {
		summary, err := s.protect.CallSummaryOf(ctx, r.who, name)
		return ok(summary), err
	}
	summary, err := s.protect.CallSummary(ctx, r.who)
	return ok(summary), err
}
