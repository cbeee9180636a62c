package query_test

import (
	"fmt"
	"reflect"
	"testing"

	"jeton/store/query"
)

// indexed returns n names and their index, which counts the values that are read.
func indexed(n int, reads *int) ([]string, query.Index[string]) {
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprintf("n%04d", i)
	}
	return all, query.Index[string]{
		Field: "name", IDPrefix: "id-", Len: n,
		Name:   func(i int) string { return all[i] },
		Value:  func(i int) string { *reads++; return all[i] },
		Record: func(v string) query.Record { return query.Record{"_id": "id-" + v, "name": v, "last": v[4:]} },
	}
}

func parsed(t *testing.T, body string) *query.Search {
	t.Helper()
	s, err := query.Parse([]byte(body), query.Fields{"name": query.Keyword, "last": query.Keyword})
	if err != nil {
		t.Fatalf("%s: %v", body, err)
	}
	return s
}

func TestAnIndexFindsWhatAScanFinds(t *testing.T) {
	for _, q := range []string{
		`{"match_all":{}}`, `{"term":{"name":"n0017"}}`, `{"term":{"name":"n00175"}}`, `{"term":{"last":"7"}}`,
		`{"term":{"name":{"value":"N0017","case_insensitive":"true"}}}`, `{"match":{"name":{"query":"n0017"}}}`,
		`{"terms":{"name":["n0030","z","n0002","n0030",1]}}`, `{"ids":{"values":["id-n0003","n0004"]}}`,
		`{"prefix":{"name":"n001"}}`, `{"prefix":{"name":{"value":"N001","case_insensitive":true}}}`, `{"prefix":{"name":"z"}}`,
		`{"wildcard":{"name":"n002*"}}`, `{"wildcard":{"name":"n00?1"}}`, `{"wildcard":{"name":"n0011"}}`, `{"range":{"name":{"gt":"n0030"}}}`,
		`{"bool":{"filter":{"prefix":{"name":"n001"}},"must_not":{"term":{"last":"3"}}}}`,
		`{"bool":{"should":[{"term":{"name":"n0001"}},{"term":{"last":"3"}}]}}`,
	} {
		for _, page := range []string{
			`"size":10`, `"size":0`, `"from":35`, `"from":99`, `"sort":"last","from":2`, `"sort":{"name":"desc"},"from":3`,
			`"sort":"name","search_after":["n0012"]`, `"sort":{"name":"desc"},"search_after":["n00125"]`, `"sort":"name","search_after":[null]`,
			`"sort":["name","last"],"search_after":["n0012","1"]`, `"sort":{"_doc":"desc"},"search_after":[15]`,
		} {
			for _, n := range []int{0, 40} {
				all, index := indexed(n, new(int))
				s := parsed(t, `{"query":`+q+`,`+page+`}`)
				want, _ := query.Run(t.Context(), s, all, index.Record)
				if got, err := index.Run(t.Context(), s); err != nil || !reflect.DeepEqual(got, want) {
					t.Errorf("%s, %s: got %v, %v, want %v", q, page, got, err, want)
				}
			}
		}
	}
}

func TestAPageOfAnIndexReadsFewValues(t *testing.T) {
	for _, body := range []string{
		``, `{"from":5000}`, `{"sort":{"name":"desc"},"search_after":["n7000"]}`, `{"query":{"prefix":{"name":"n"}}}`,
		`{"query":{"bool":{"filter":[{"term":{"name":"n0017"}},{"term":{"last":"7"}}]}}}`,
	} {
		reads := 0
		_, index := indexed(10_000, &reads)
		if page, err := index.Run(t.Context(), parsed(t, body)); err != nil || len(page.Hits) == 0 || reads > 25 {
			t.Errorf("%s: %d hits after %d reads, %v", body, len(page.Hits), reads, err)
		}
	}
}
