package peer

import (
	"context"
	"encoding/json"
	"slices"
	"time"
)

// This file sends a request to every node, and decodes the responses. Failures keep their errors, so
// callers can inspect them with errors.Is and errors.As.

// Broadcast sends a request to all members, including this node.
type Broadcast func(ctx context.Context, topic string, body []byte) []Answer

// Response is one member's result. If the request or its decoding has failed, Err is set and Value is zero.
type Response[T any] struct {
	Member
	Value T
	Err   error
}

// Responses has a Response for each member.
type Responses[T any] []Response[T]

// RawResponse is a response that is empty, or that its caller parses. All other types are decoded from JSON.
type RawResponse []byte

// AskAll broadcasts a request, and decodes the responses that arrive within the timeout.
func AskAll[T any](ctx context.Context, broadcast Broadcast, timeout time.Duration, topic string, body []byte) Responses[T] {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return DecodeResponses[T](broadcast(ctx, topic, body))
}

// DecodeResponses decodes the results of a broadcast, and keeps their order.
func DecodeResponses[T any](answers []Answer) Responses[T] {
	responses := make(Responses[T], len(answers))
	for i, a := range answers {
		value, isRaw := any(RawResponse(a.Body)).(T)
		if a.Err == nil && !isRaw {
			a.Err = json.Unmarshal(a.Body, &value)
		}
		responses[i] = Response[T]{Member: a.Member, Err: a.Err}
		if a.Err == nil {
			responses[i].Value = value
		}
	}
	return responses
}

// BroadcastHandler returns the handler of a topic whose request and response are JSON.
func BroadcastHandler[Request, T any](respond func(Request) T) func(context.Context, []byte) ([]byte, error) {
	return func(_ context.Context, body []byte) ([]byte, error) {
		var request Request
		if err := json.Unmarshal(body, &request); err != nil {
			return nil, err
		}
		return json.Marshal(respond(request))
	}
}

// Successful returns the responses that have a value.
func (rs Responses[T]) Successful() Responses[T] {
	return slices.DeleteFunc(slices.Clone(rs), func(r Response[T]) bool { return r.Err != nil })
}

// Missing returns the sorted names of the members that have failed, or nil.
func (rs Responses[T]) Missing() (names []string) {
	for _, r := range rs {
		if r.Err != nil {
			names = append(names, r.Name)
		}
	}
	slices.Sort(names)
	return names
}
