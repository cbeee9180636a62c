package guards

import (
	"context"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"jeton/internal/testing/testkit"
)

// slowHealth has streams that send one message, and unary calls that report themselves and never respond.
type slowHealth struct {
	*health.Server
	waiting chan struct{}
}

func (h slowHealth) Check(ctx context.Context, _ *grpc_health_v1.HealthCheckRequest) (*grpc_health_v1.HealthCheckResponse, error) {
	h.waiting <- struct{}{}
	<-ctx.Done()
	return nil, ctx.Err()
}

func (s *site) serveHealth(waiting chan struct{}) grpc_health_v1.HealthClient {
	server := grpc.NewServer()
	grpc_health_v1.RegisterHealthServer(server, slowHealth{health.NewServer(), waiting})
	s.serve("", server)
	security := insecure.NewCredentials()
	if s.tls {
		security = credentials.NewClientTLSFromCert(s.roots, "")
	}
	conn := must(grpc.NewClient("passthrough:///"+s.address, grpc.WithTransportCredentials(security)))
	s.t.Cleanup(func() { conn.Close() })
	return grpc_health_v1.NewHealthClient(conn)
}

func (s *site) callAs(a account) context.Context {
	return metadata.AppendToOutgoingContext(testkit.Within(s.t, patience), "authorization", "Bearer "+a.token)
}

func TestARevokedGRPCCallerLearnsWhyItsCallsEnd(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		waiting, unary := make(chan struct{}), make(chan error, 1)
		service, caller := s.serveHealth(waiting), s.account("caller")
		ctx, request := s.callAs(caller), &grpc_health_v1.HealthCheckRequest{}
		watch := must(service.Watch(ctx, request))
		must(watch.Recv())
		go func() {
			_, err := service.Check(ctx, request)
			unary <- err
		}()
		await(t, "the unary call", waiting)

		s.revoke(caller)
		_, streamErr := watch.Recv()
		for kind, err := range map[string]error{"stream": streamErr, "unary call": await(t, "the end of the call", unary)} {
			if status.Code(err) != codes.PermissionDenied || !strings.Contains(err.Error(), "may have been carried out") {
				t.Errorf("the %s ends with %v", kind, err)
			}
		}
		if _, err := service.Check(ctx, request); status.Code(err) != codes.Unauthenticated || status.Convert(err).Message() != "Unauthorized" {
			t.Errorf("the next call gets %v", err)
		}
	})
}

func TestAGRPCClientOpensManyStreamsAtOnce(t *testing.T) {
	const streams = 1500
	behindEachGuard(t, func(t *testing.T, s *site) {
		if !s.process || s.tls {
			t.Skip("one run behind the program is enough: the middleware has its server's limits")
		}
		service, ctx := s.serveHealth(nil), s.callAs(s.account("caller"))
		var watches []grpc_health_v1.Health_WatchClient
		for i := range streams {
			watch, err := service.Watch(ctx, &grpc_health_v1.HealthCheckRequest{})
			if err != nil {
				t.Fatalf("stream %d: %v", i+1, err)
			}
			watches = append(watches, watch)
		}
		for i, watch := range watches {
			if _, err := watch.Recv(); err != nil {
				t.Fatalf("stream %d: %v", i+1, err)
			}
		}
	})
}
