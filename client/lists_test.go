package client

import (
	"fmt"
	"io"
	"iter"
	"net/http"
	"strings"
	"testing"
)

const (
	listedAccount = `"apps/s%d":{"type":"user_managed","roles":["viewer"],"enabled":true,"description":"builds",` +
		`"created_by":{"username":"kim","realm":"native","realm_type":"native"},"created_at":1700000000000}`
	listedTrust = `{"service_account":"apps/ci","name":"t%d","issuer":"github","claims":{"repository_id":"42"},"single_use":false,` +
		`"creation":1700000000000,"creator":{"principal":"kim","realm":"native"}}`
)

// fixedResponse responds without a network, so that a benchmark measures only the client.
type fixedResponse string

func (body fixedResponse) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(string(body)))}, nil
}

func receiving(tb testing.TB, body string) *Client {
	c, err := New(Config{URL: "http://127.0.0.1", Transport: fixedResponse(body)})
	if err != nil {
		tb.Fatal(err)
	}
	return c
}

func numbered(format string, n int) string {
	elements := make([]string, n)
	for i := range elements {
		elements[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(elements, ",")
}

func drain[T any](tb testing.TB, all iter.Seq2[T, error]) {
	for _, err := range all {
		if err != nil {
			tb.Fatal(err)
		}
	}
}

func BenchmarkListAccounts(b *testing.B) {
	c := receiving(b, "{"+numbered(listedAccount, 100_000)+"}")
	for b.Loop() {
		drain(b, c.Accounts(b.Context()))
	}
}

func BenchmarkListTrusts(b *testing.B) {
	c := receiving(b, `{"trusts":[`+numbered(listedTrust, 100_000)+"]}")
	for b.Loop() {
		drain(b, c.AllTrusts(b.Context(), 0))
	}
}

func TestEachRecordOfAListKeepsItsOwnNewerFields(t *testing.T) {
	const three = `{"name":"%[1]d","roles":["r"] , "newer":%[1]d} ,` + "\n" + `{"name":"plain"},{"name":"nested","creator":{"principal":"kim","newer":1}}`
	n := 0
	for trust, err := range receiving(t, `{"count":1,"trusts": [ `+numbered(three, 200)+"]}").AllTrusts(t.Context(), 0) {
		switch {
		case err != nil:
			t.Fatal(err)
		case n%3 == 0 && (len(trust.Other) != 1 || string(trust.Other["newer"]) != trust.Name || len(trust.Roles) != 1),
			n%3 != 0 && (trust.Other != nil || trust.Roles != nil),
			n%3 == 2 && trust.CreatedBy.Username != "kim":
			t.Fatalf("trust %d is %+v", n, trust)
		}
		n++
	}
	if n != 600 {
		t.Errorf("%d trusts", n)
	}
}

func TestAMalformedRecordEndsAListWithAnError(t *testing.T) {
	for _, rest := range []string{`{"roles":1}}`, `{"newer":1,"roles":1}}`, `{"newer":1`, `}`, ``} {
		var errs []error
		for _, err := range receiving(t, `{"a/b":{"newer":1},"a/c":`+rest).Accounts(t.Context()) {
			errs = append(errs, err)
		}
		if len(errs) != 2 || errs[0] != nil || statusOf(errs[1]) != http.StatusOK {
			t.Errorf("%s: %v", rest, errs)
		}
	}
}
