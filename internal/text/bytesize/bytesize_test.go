package bytesize

import "testing"

func TestSizesAreReadAndWritten(t *testing.T) {
	for text, want := range map[string][2]string{"64MB": {"64mb", "64mb"}, "1536kb": {"1536kb", "1.5mb"}, "1024gb": {"1tb", "1tb"}, "7b": {"7b", "7b"}} {
		bytes, ok := Parse(text)
		if got := [2]string{Text(bytes), Rounded(bytes)}; !ok || got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
	for _, text := range []string{"", "64", "mb", "0mb", "-1mb", "1.5mb", "64mib", "9999999999tb"} {
		if bytes, ok := Parse(text); ok {
			t.Errorf("%q is read as %d", text, bytes)
		}
	}
}
