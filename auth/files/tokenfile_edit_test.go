package files_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"jeton/auth/files"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
)

const tokenAccount = "elastic/kibana"

func newTokensPath(t *testing.T) string { return filepath.Join(t.TempDir(), "service_tokens") }

func expectTokensText(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("the file holds\n%s\n(%v), want\n%s", got, err, want)
	}
}

// tokenEditDone fails on an error and on a warning.
func tokenEditDone(t *testing.T) func(warnings []string, err error) {
	t.Helper()
	return func(warnings []string, err error) {
		t.Helper()
		if err != nil || warnings != nil {
			t.Fatalf("error %v, warnings %v", err, warnings)
		}
	}
}

func TestTokensAreCreatedListedAndDeleted(t *testing.T) {
	path := newTokensPath(t)
	tokens, wrong, err := files.ReadTokens(path)
	if err != nil || wrong != nil || tokens.Len() != 0 {
		t.Fatalf("before the first token: %v, %v, %v", tokens, wrong, err)
	}

	tokenEditDone(t)(files.CreateToken(path, tokenAccount, "b", tokenHashB))
	tokenEditDone(t)(files.CreateToken(path, tokenAccount, "a", tokenHashA))
	expectTokensText(t, path, tokenLine("elastic/kibana/b", tokenHashB)+tokenLine("elastic/kibana/a", tokenHashA))
	if tokens, _, err = files.ReadTokens(path); err != nil {
		t.Fatal(err)
	}
	expectAll(t, tokens, "elastic/kibana/a", "elastic/kibana/b")
	expectVerifies(t, tokens, tokenAccount, "a", secretA)

	tokenEditDone(t)(files.DeleteToken(path, tokenAccount, "b"))
	expectTokensText(t, path, tokenLine("elastic/kibana/a", tokenHashA))
	tokenEditDone(t)(files.DeleteToken(path, tokenAccount, "a"))
	expectTokensText(t, path, "")
}

func TestAnEditOfTokensKeepsEverythingElse(t *testing.T) {
	path := newTokensPath(t)
	head := "# of the kibana team\n\n" + tokenLine("elastic/kibana/z", tokenHashB) + "\r\n" + tokenLine("elastic/enterprise-search-server/of-an-old-release", tokenHashB)
	doubled := tokenLine("elastic/kibana/a", tokenHashA) + "# between\n" + tokenLine("elastic/kibana/a", tokenHashB)
	testkit.WriteFile(t, path, head+doubled+"# no line end")
	tokenEditDone(t)(files.CreateToken(path, tokenAccount, "new", tokenHashA))
	expectTokensText(t, path, head+doubled+"# no line end\n"+tokenLine("elastic/kibana/new", tokenHashA))
	tokenEditDone(t)(files.DeleteToken(path, tokenAccount, "a"))
	expectTokensText(t, path, head+"# between\n# no line end\n"+tokenLine("elastic/kibana/new", tokenHashA))
}

func TestATokenThatExistsIsNotReplaced(t *testing.T) {
	path := newTokensPath(t)
	tokenEditDone(t)(files.CreateToken(path, tokenAccount, "a", tokenHashA))
	_, err := files.CreateToken(path, tokenAccount, "a", tokenHashB)
	if !errors.Is(err, files.ErrTokenExists) || err.Error() != "service token [elastic/kibana/a] already exists" {
		t.Errorf("got %v", err)
	}
	expectTokensText(t, path, tokenLine("elastic/kibana/a", tokenHashA))
}

func TestATokenThatDoesNotExistIsNotDeleted(t *testing.T) {
	path := newTokensPath(t)
	_, err := files.DeleteToken(path, tokenAccount, "a")
	if !errors.Is(err, files.ErrTokenNotFound) || err.Error() != "service token [elastic/kibana/a] does not exist" {
		t.Errorf("got %v", err)
	}
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a file was made: %v", err)
	}
}

func TestAFileWithAMalformedLineIsNotEdited(t *testing.T) {
	path := newTokensPath(t)
	text := tokenLine("elastic/kibana/a", tokenHashA) + tokenLine("elastic/kibana/a", tokenHashB) + "no colon here\nx:hunter2\n"
	testkit.WriteFile(t, path, text)
	for name, edit := range map[string]func() ([]string, error){
		"create": func() ([]string, error) { return files.CreateToken(path, tokenAccount, "b", tokenHashB) },
		"delete": func() ([]string, error) { return files.DeleteToken(path, tokenAccount, "a") },
	} {
		_, err := edit()
		var malformed *files.MalformedTokensError
		if !errors.As(err, &malformed) || len(malformed.Lines) != 2 || malformed.Lines[0].Line != 3 || malformed.Lines[1].Line != 4 {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if text := err.Error(); !strings.Contains(text, "line 3 has no ':'") || !strings.Contains(text, path) || strings.Contains(text, "hunter2") {
			t.Errorf("%s: %v", name, err)
		}
	}
	expectTokensText(t, path, text)
}

func TestNothingCanBeInjectedIntoTheFile(t *testing.T) {
	path := newTokensPath(t)
	for _, c := range []struct{ account, name string }{
		{"elastic/kibana", "a:{SHA}x"}, {"elastic/kibana", "a\nelastic/kibana/b"}, {"#elastic/kibana", "a"},
		{" elastic/kibana", "a"}, {"elastic/kibana", "\xff"},
	} {
		if _, err := files.CreateToken(path, c.account, c.name, tokenHashA); err == nil {
			t.Errorf("%q of %q was accepted", c.name, c.account)
		}
	}
	if _, err := files.CreateToken(path, tokenAccount, "a", token.Hash{}); err == nil {
		t.Error("a token without a hash was accepted")
	}
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a file was made: %v", err)
	}
}

func TestConcurrentEditsOfTokensLoseNothing(t *testing.T) {
	path := newTokensPath(t)
	tokenEditDone(t)(files.CreateToken(path, tokenAccount, "old", tokenHashA))
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			if _, err := files.CreateToken(path, tokenAccount, fmt.Sprint("t", i), tokenHashA); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Go(func() {
		if _, err := files.DeleteToken(path, tokenAccount, "old"); err != nil {
			t.Error(err)
		}
	})
	wg.Wait()
	tokens, wrong, err := files.ReadTokens(path)
	if err != nil || wrong != nil {
		t.Fatalf("%v, %v", wrong, err)
	}
	expectAll(t, tokens, "elastic/kibana/t0", "elastic/kibana/t1", "elastic/kibana/t2", "elastic/kibana/t3",
		"elastic/kibana/t4", "elastic/kibana/t5", "elastic/kibana/t6", "elastic/kibana/t7")
}
