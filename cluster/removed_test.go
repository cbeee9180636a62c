package cluster

import (
	"bufio"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// wantRunning fails if the node has stopped or left the cluster, or cannot be restarted.
func (m *member) wantRunning() {
	m.team.t.Helper()
	wait(m.team.t.Context(), 10*m.team.timing.Tick)
	if m.removed.Load() != 0 {
		m.team.t.Errorf("%s ended its membership", m.self.Name)
	}
	if len(m.fatal) > 0 {
		m.team.t.Errorf("%s was stopped: %v", m.self.Name, <-m.fatal)
	}
	m.stop()
	m.restart()
	m.catchUp()
}

// post sends one request over a connection with the member's certificate.
func (m *member) post(to *member, proto, name string) (status int, err error) {
	conn, err := m.dial(to, proto)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	if _, err := fmt.Fprintf(conn, "POST /%s HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n", name); err != nil {
		return 0, err
	}
	res, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return 0, err
	}
	return res.StatusCode, res.Body.Close()
}

func TestAMemberCannotStopOthersByAFalseRemoval(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		hostile := tm.follower()
		for _, m := range tm.others(hostile) {
			if _, err := hostile.post(m, protoPeer, "removed"); err != nil {
				t.Fatal(err)
			}
		}
		for _, m := range tm.others(hostile) {
			m.wantRunning()
		}
	})
}

// answerAlways takes the place of a stopped member, with its certificate, and answers every
// question in the same way.
func (m *member) answerAlways(status int, answer string) (asked *atomic.Int32) {
	t := m.team.t
	listener := tls.NewListener(testkit.Listen(t, m.self.TransportAddress), &tls.Config{
		Certificates: []tls.Certificate{*m.cert},
		NextProtos:   []string{protoPeer},
		ClientAuth:   tls.RequestClientCert,
	})
	asked = new(atomic.Int32)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	})}
	go func() { _ = server.Serve(plainListener{listener}) }()
	t.Cleanup(func() { _ = server.Close() })
	return asked
}

// plainListener hides TLS from net/http, which would negotiate its own protocol.
type plainListener struct{ net.Listener }

func (l plainListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return struct{ net.Conn }{c}, err
}

func TestNoAnswerOfOneMemberStopsAnother(t *testing.T) {
	t.Parallel()
	for about, reply := range map[string]struct {
		status int
		answer string
	}{
		"you are no member":           {http.StatusConflict, `{"code":"not_member"}`},
		"your name is taken":          {http.StatusConflict, `{"code":"refused","message":"the name is taken"}`},
		"a page that does not exist":  {http.StatusNotFound, ""},
		"nothing that can be decoded": {http.StatusOK, "yes"},
	} {
		t.Run(about, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				tm := newTeam(t, 3)
				hostile, honest, other := tm.members[0], tm.members[1], tm.members[2]
				other.stop()
				hostile.stop()
				asked := hostile.answerAlways(reply.status, reply.answer)
				tm.eventually("questions to the hostile member", func() bool { return asked.Load() > 20 })
				other.restart()
				honest.wantRunning()
				other.wantRunning()
			})
		})
	}
}

func TestANodeReportsAnUnconfirmedRemoval(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		hostile, honest, other := tm.members[0], tm.members[1], tm.members[2]
		other.stop()
		hostile.stop()
		tm.eventually("the others to have no leader", func() bool { return honest.leaderID() == "" })
		hostile.answerAlways(http.StatusConflict, `{"code":"not_member"}`)
		tm.eventually("the node to report it", func() bool {
			_, err := honest.ReadIndex(within(t, time.Second))
			return errors.Is(err, peer.ErrNotMember)
		})
		other.restart()
		honest.catchUp()
	})
}

func TestANodeBelievesAMajorityAboutItsRemoval(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		gone := tm.follower()
		for _, m := range tm.others(gone) {
			m.stop()
			m.answerAlways(http.StatusConflict, `{"code":"not_member"}`)
		}
		gone.wantRemoved()
	})
}

func TestACutOffNodeLearnsOfItsRemovalLater(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		gone := tm.follower()
		rest := tm.others(gone)
		tm.split([]*member{gone}, rest)
		if err := rest[0].Remove(within(t, patience), gone.self.ID); err != nil {
			t.Fatal(err)
		}
		wait(t.Context(), 2*tm.timing.Heartbeat)
		if gone.removed.Load() != 0 {
			t.Error("it cannot know yet")
		}
		tm.heal()
		gone.wantRemoved()
	})
}

// A new node that never opened its log knows no configuration.
func TestANodeWithoutALogLearnsOfItsRemoval(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 2)
	gone := tm.newMember("new")
	gone.requestJoin(tm.newToken(tm.members[0]))
	if err := tm.leaderOf(tm.members[:2]...).Remove(within(t, patience), gone.self.ID); err != nil {
		t.Fatal(err)
	}
	gone.listenAndOpen(false)
	gone.wantRemoved()
}

// The next leader removes members that were unreachable for long.
func TestOnlyTheLeadersOverviewIsAccepted(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader := tm.leader()
	hostile, m := tm.others(leader)[0], tm.others(leader)[1]
	overview, err := json.Marshal(peer.Overview{Term: m.raft.CurrentTerm(), Members: map[string]peer.MemberHealth{leader.self.ID: {Silence: 1 << 40}}})
	if err != nil {
		t.Fatal(err)
	}
	leader.stop() // its overview would replace the false one
	if err := hostile.wire.call(within(t, patience), m.self.ID, rpcStatus, overview, &Status{}); err != nil {
		t.Fatal(err)
	}
	if held := m.overview.Load(); held != nil && held.Members[leader.self.ID].Silence == 1<<40 {
		t.Error("a follower's overview was accepted")
	}
}

// Every member has the CA's key, and can announce addresses of others. So it can answer in
// place of all voters, with valid certificates.
func TestAMemberCannotAnswerForOtherVoters(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		hostile, honest, other := tm.members[0], tm.members[1], tm.members[2]
		other.stop()
		hostile.stop()
		other.cert = tm.sign(other.self.ID)
		hostile.answerAlways(http.StatusOK, `{"removed":true}`)
		other.answerAlways(http.StatusOK, `{"removed":true}`)
		wait(t.Context(), 10*tm.timing.Heartbeat)
		if honest.removed.Load() != 0 {
			t.Error("one member has stopped another")
		}
	})
}
