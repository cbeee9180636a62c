package security

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

// Every test searches its logs for secrets when it ends: see world. This one has every
// type with a secret, and also checks what is printed.
func TestNothingSecretIsLoggedOrPrinted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	n := w.node(fileLine(w, "on-file", "the secret of the file"), fleet+"/a broken line "+w.Secret("pasted into the file").Reveal())
	n.bootstrapWith(w.Secret("the password of the new cluster"))
	b := n.create("token1")

	var printed []any
	for _, header := range []string{
		basic(ReservedUser, "the password of the new cluster"),
		basic("bob", w.Secret("a password of bob's").Reveal()),
		basic(ReservedUser, w.Secret("a wrong password").Reveal()),
		bearer(fleet, "on-file", "the secret of the file"),
		bearer(fleet, "on-file", w.Secret("a wrong secret").Reveal()),
		presented(b),
		bearer(fleet, "token1", w.Secret("another wrong secret").Reveal()),
		"Bearer " + w.Secret("not-base64!").Reveal(),
		"ApiKey " + w.Secret("bm90LWEta2V5").Reveal(),
		"Basic " + w.Secret("not:encoded").Reveal(),
	} {
		w.Secret(header)
		who, err := n.Authenticate(t.Context(), header, "")
		printed = append(printed, who, err)
	}
	bob := w.bob("a password for bob's use", "superuser")
	_, err := n.PutUser(t.Context(), elastic, bob)
	printed = append(printed, bob, &bob, err, n.expectAccepted(basic("bob", "a password for bob's use")))
	_, err = n.PutUser(t.Context(), elastic, w.bob("brief"))
	printed = append(printed, err, n.ChangePassword(t.Context(), elastic, "unknown", w.clear("a password for nobody")))
	users, err := n.Users(t.Context(), elastic, nil)
	printed = append(printed, users, err)

	n.Log.Failure = ErrNoLeader
	_, err = n.Authenticate(t.Context(), basic(ReservedUser, "a wrong password"), "")
	printed = append(printed, err)
	n.Log.Failure = nil

	credentials, err := n.Credentials(t.Context(), elastic, "elastic", "fleet-server", true)
	printed = append(printed, credentials, err)
	_, err = n.CreateServiceToken(t.Context(), elastic, "elastic", "fleet-server", "token1", TokenOptions{})
	printed = append(printed, err)

	logger := slog.New(slog.NewJSONHandler(w, nil))
	for _, value := range printed {
		_, _ = fmt.Fprintf(w, "%v %+v %#v\n", value, value, value)
		if err, ok := value.(error); ok {
			logger.Info("printed", "error", err)
		}
	}
	w.expectLogged(`"line":2`, "unable to authenticate user [bob]")
}

// expectLogged checks that the world's ear is not deaf.
func (w *world) expectLogged(texts ...string) {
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
		basic("elastic", "changeme"), basic("", ""), basic("elastic:", ":"), basic("\x00", "\xff"),
		bearer(fleet, "token1", "supersecret"), bearer(fleet, "token1", "short"), bearer("elastic/kibana", "on-file", "a wrong secret"),
		bearer(fleet, "on-file", "a wrong secret"), "Bearer AAEAAWVsYXN0aWMvZmxlZXQvdG9rZW4hOnN1cGVyc2VjcmV0",
	} {
		f.Add(header)
	}
	w := newWorld(f)
	n := w.node(fileLine(w, "on-file", "the secret of the file"))
	n.bootstrap()
	n.create("token1")
	f.Fuzz(func(t *testing.T, header string) {
		err := n.withoutHashing(header) // a fuzzer has no time for slow hashes
		// What looks like an imported key needs a round, for which withoutHashing leaves no time.
		if errors.Is(err, ErrNoLeader) {
			_, err = n.Authenticate(t.Context(), header, "")
		}
		var refused *AuthenticationError
		if !errors.As(err, &refused) && !errors.Is(err, ErrOverloaded) {
			t.Errorf("%q: %v", header, err)
		}
		if refused != nil && refused.Error() == "" {
			t.Errorf("%q is refused without a word", header)
		}
	})
}

func TestNewSecretsAreNotPrinted(t *testing.T) {
	const secret = "hunter2hunter2"
	for _, v := range []any{CreatedToken{Name: "n", Value: secret}, &CreatedToken{Value: secret}} {
		var logged bytes.Buffer
		slog.New(slog.NewTextHandler(&logged, nil)).Info("made", "it", v)
		for _, text := range []string{fmt.Sprint(v), fmt.Sprintf("%+v %#v %s %q", v, v, v, v), logged.String()} {
			if strings.Contains(text, secret) {
				t.Errorf("%T prints its secret: %s", v, text)
			}
		}
	}
}
