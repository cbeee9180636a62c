package auth_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/store/tokens"
)

// Every test searches its logs for secrets when it ends: see world. This one has every
// type with a secret, and also checks what is printed.
func TestNothingSecretIsLoggedOrPrinted(t *testing.T) {
	t.Parallel()
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "on-file", "the secret of the file"), storetest.Fleet+"/a broken line "+w.Secret("pasted into the file").Reveal())
	n.BootstrapWith(w.Secret("the password of the new cluster"))
	b := n.CreateToken("token1")

	var printed []any
	for _, header := range []string{
		storetest.Basic(auth.ReservedUser, "the password of the new cluster"),
		storetest.Basic("bob", w.Secret("a password of bob's").Reveal()),
		storetest.Basic(auth.ReservedUser, w.Secret("a wrong password").Reveal()),
		storetest.Bearer(storetest.Fleet, "on-file", "the secret of the file"),
		storetest.Bearer(storetest.Fleet, "on-file", w.Secret("a wrong secret").Reveal()),
		storetest.Presented(b),
		storetest.Bearer(storetest.Fleet, "token1", w.Secret("another wrong secret").Reveal()),
		"Bearer " + w.Secret("not-base64!").Reveal(),
		"ApiKey " + w.Secret("bm90LWEta2V5").Reveal(),
		"Basic " + w.Secret("not:encoded").Reveal(),
	} {
		w.Secret(header)
		who, err := n.Authenticate(t.Context(), header, "")
		printed = append(printed, who, err)
	}
	bob := w.Bob("a password for bob's use", "superuser")
	_, err := n.PutUser(t.Context(), storetest.Elastic, bob)
	printed = append(printed, bob, &bob, err, n.ExpectAccepted(storetest.Basic("bob", "a password for bob's use")))
	_, err = n.PutUser(t.Context(), storetest.Elastic, w.Bob("brief"))
	printed = append(printed, err, n.ChangePassword(t.Context(), storetest.Elastic, "unknown", w.Clear("a password for nobody")))
	users, err := n.Users(t.Context(), storetest.Elastic, nil)
	printed = append(printed, users, err)

	n.Log.Failure = auth.ErrNoLeader
	_, err = n.Authenticate(t.Context(), storetest.Basic(auth.ReservedUser, "a wrong password"), "")
	printed = append(printed, err)
	n.Log.Failure = nil

	credentials, err := n.Credentials(t.Context(), storetest.Elastic, "elastic", "fleet-server", true)
	printed = append(printed, credentials, err)
	_, err = n.CreateServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "token1", tokens.TokenOptions{})
	printed = append(printed, err)

	logger := slog.New(slog.NewJSONHandler(w, nil))
	for _, value := range printed {
		_, _ = fmt.Fprintf(w, "%v %+v %#v\n", value, value, value)
		if err, ok := value.(error); ok {
			logger.Info("printed", "error", err)
		}
	}
	expectLogged(w, `"line":2`, "unable to authenticate user [bob]")
}

// expectLogged checks that the world's ear is not deaf.
func expectLogged(w *storetest.World, texts ...string) {
	w.T.Helper()
	for _, text := range texts {
		if !strings.Contains(w.Logged(), text) {
			w.T.Errorf("%q was not logged", text)
		}
	}
}

// FuzzAuthenticate checks that no header authenticates without a credential, and that
// every refusal is a documented one.
func FuzzAuthenticate(f *testing.F) {
	for _, header := range []string{
		"", " ", "Basic", "Basic ", "Bearer ", "bearer x", "ApiKey aWQ6a2V5", "Digest x=y", "X0a000000000000000000",
		storetest.Basic("elastic", "changeme"), storetest.Basic("", ""), storetest.Basic("elastic:", ":"), storetest.Basic("\x00", "\xff"),
		storetest.Bearer(storetest.Fleet, "token1", "supersecret"), storetest.Bearer(storetest.Fleet, "token1", "short"), storetest.Bearer("elastic/kibana", "on-file", "a wrong secret"),
		storetest.Bearer(storetest.Fleet, "on-file", "a wrong secret"), "Bearer AAEAAWVsYXN0aWMvZmxlZXQvdG9rZW4hOnN1cGVyc2VjcmV0",
	} {
		f.Add(header)
	}
	w := storetest.NewWorld(f)
	n := w.AddNode(storetest.FileLine(w, "on-file", "the secret of the file"))
	n.Bootstrap()
	n.CreateToken("token1")
	f.Fuzz(func(t *testing.T, header string) {
		err := n.WithoutHashing(header) // a fuzzer has no time for slow hashes
		// What looks like an imported key needs a round, for which WithoutHashing leaves no time.
		if errors.Is(err, auth.ErrNoLeader) {
			_, err = n.Authenticate(t.Context(), header, "")
		}
		var refused *auth.AuthenticationError
		if !errors.As(err, &refused) && !errors.Is(err, auth.ErrOverloaded) {
			t.Errorf("%q: %v", header, err)
		}
		if refused != nil && refused.Error() == "" {
			t.Errorf("%q is refused without a word", header)
		}
	})
}

func TestNewSecretsAreNotPrinted(t *testing.T) {
	const secret = "hunter2hunter2"
	for _, v := range []any{tokens.CreatedToken{Name: "n", Value: secret}, &tokens.CreatedToken{Value: secret}} {
		var logged bytes.Buffer
		slog.New(slog.NewTextHandler(&logged, nil)).Info("made", "it", v)
		for _, text := range []string{fmt.Sprint(v), fmt.Sprintf("%+v %#v %s %q", v, v, v, v), logged.String()} {
			if strings.Contains(text, secret) {
				t.Errorf("%T prints its secret: %s", v, text)
			}
		}
	}
}
