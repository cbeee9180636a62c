package files_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"jeton/auth/files"
	"jeton/internal/system/machine"
)

func TestOnlyTheNamesOfABuiltInAccountWaitForTheFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "service_tokens")
	store := files.OpenTokens(machine.Machine{}, path, slog.New(slog.DiscardHandler))
	defer store.Close()
	// Reading the file allocates, even while it is absent.
	if allocations := testing.AllocsPerRun(100, func() { files.TokenNames(t.Context(), store, "shop/web") }); allocations > 0 {
		t.Errorf("listing an account that cannot have file tokens takes %g allocations, want 0", allocations)
	}
	const hash = ":$2a$04$abcdefghijklmnopqrstuuAbCdEfGhIjKlMnOpQrStUvWxYz01234\n"
	if err := os.WriteFile(path, []byte("elastic/fleet-server/new"+hash+"shop/web/refused"+hash), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := files.TokenNames(t.Context(), store, "elastic/fleet-server"); !slices.Equal(got, []string{"new"}) {
		t.Errorf("the built-in account has the tokens %q, want [new]", got)
	}
	if got := store.Current().Names("shop/web"); got != nil {
		t.Errorf("the file gives shop/web the tokens %q, which TokenNames would hide", got)
	}
}
