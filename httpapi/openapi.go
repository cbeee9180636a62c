package httpapi

import "context"

// openAPI returns the description of the API to any caller with a valid credential.
func (s *server) openAPI(ctx context.Context, r *request) (answer, error) {
	if _, err := s.auth.WhoAmI(ctx, r.who); err != nil {
		return answer{}, err
	}
	if err := r.takeTurn(ctx); err != nil { // the response is long
		return answer{}, err
	}
	doc, err := OpenAPIDocument()
	return ok(doc), err
}
