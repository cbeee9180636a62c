package tokens_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

// tooManyKeys returns 1.1 million rows with different keys, by formatting each row with its number.
func tooManyKeys(header, row string) string {
	file := []byte(header)
	for i := range 1_100_000 {
		file = fmt.Appendf(file, row, i)
	}
	return string(file)
}

// The test is not parallel, because it counts the allocations of the whole process. They bound its peak memory.
func TestAFileWithTooManyKeysIsRefusedInLittleMemory(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the command sent %s", r.URL) }))
	t.Cleanup(node.Close)
	environ := []string{"JETON_URL=" + node.URL, "JETON_USER=elastic", "JETON_PASSWORD=password"}
	// Each file is just below the limit of 64 MiB.
	windows := tooManyKeys("\ufeffaccount;name;value\r\n\ufeffaccount;name;value\r\n", "shop/api;k%07[1]d;\"sk_old_4f9a1c0b7d2e83a65b10c4d_%07[1]d\"\r\n")
	utf16 := []byte("\xff\xfe")
	for _, c := range []byte(tooManyKeys("account,name,value\n", "a/b,k,sk_old_4f9a1c0b7%07[1]d\n")) {
		utf16 = append(utf16, c, 0)
	}
	for about, c := range map[string]struct{ path, stdin string }{
		"joined files from Windows": {path: testkit.TempFile(t, windows)},
		"UTF-16":                    {path: testkit.TempFile(t, string(utf16))},
		"stdin":                     {path: "-", stdin: windows},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got := commandtest.Jeton(t, environ, c.stdin, "token", "import", c.path)
		runtime.ReadMemStats(&after)
		if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; allocated > 170 {
			t.Errorf("%s: the command allocated %d MiB", about, allocated)
		}
		got.Expect(t, exit.Failed, "", "the file has more than 1000000 keys")
	}
}
