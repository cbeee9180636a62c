package query_test

import (
	"errors"
	"slices"
	"testing"
	"unicode/utf8"

	"jeton/store/query"
)

const (
	bat, one, two, zoe           = "batman-official-user", "mr-prefix1", "mr-prefix2", "Zoe"
	admin, dotted, reader, plain = "admin_role", "dotted", "reader", "plain"
)

func TestABodyWithoutAQueryFindsTheFirstTen(t *testing.T) {
	all := make([]query.Record, 25)
	for i := range all {
		all[i] = query.Record{"username": string(rune('a' + i))}
	}
	for _, body := range []string{"", "{}", `{"query":{"match_all":{}}}`, `{"query":{"bool":{}}}`} {
		got, total := found(t, body, userFields, all, "username")
		want := []string{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"}
		if !slices.Equal(got, want) || total != 25 {
			t.Errorf("%q: %q of %d", body, got, total)
		}
	}
}

func TestTimesAreComparedAsNumbers(t *testing.T) {
	fields := query.Fields{"username": query.Keyword, "at": query.Time}
	all := []query.Record{{"username": "a", "at": int64(1789000000000)}, {"username": "b", "at": int64(999)}, {"username": "c"}}
	for body, want := range map[string][]string{
		`{"query":{"range":{"at":{"gte":1000}}}}`:                  {"a"},
		`{"query":{"range":{"at":{"gt":"0","lt":1789000000000}}}}`: {"b"},
		`{"query":{"term":{"at":999}}}`:                            {"b"},
		`{"query":{"exists":{"field":"at"}}}`:                      {"a", "b"},
		`{"query":{"simple_query_string":{"query":"99*"}}}`:        {},
		`{"sort":["at"]}`: {"b", "a", "c"},
		`{"sort":[{"at":"desc"}],"search_after":[1789000000000]}`:                   {"b", "c"},
		`{"sort":["at"],"search_after":["1789000000000"],"query":{"match_all":{}}}`: {"c"},
	} {
		if got, _ := found(t, body, fields, all, "username"); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", body, got, want)
		}
	}
	if page := searched(mustParse(t, `{"sort":["at"],"size":1}`, fields), all, same); asJSON(t, page.Hits[0].Sort) != `[999]` {
		t.Errorf("the sort key is %v", page.Hits[0].Sort)
	}
	if _, err := query.Parse([]byte(`{"query":{"term":{"at":"soon"}}}`), fields); err == nil {
		t.Error("a word is a time")
	}
}

func TestWhatClientsAskAboutUsers(t *testing.T) {
	for query, want := range map[string][]string{
		`{"term":{"username":"mr-prefix1"}}`:                                              {one},
		`{"term":{"username":"Mr-Prefix1"}}`:                                              {},
		`{"term":{"username":{"value":"Mr-Prefix1","case_insensitive":true}}}`:            {one},
		`{"term":{"username":{"value":"zOE","case_insensitive":true}}}`:                   {zoe},
		`{"prefix":{"username":{"value":"zO","case_insensitive":true}}}`:                  {zoe},
		`{"term":{"username":{"value":"Zoe","boost":1.0,"_name":"z"}}}`:                   {zoe},
		`{"term":{"enabled":true}}`:                                                       {bat, one},
		`{"term":{"enabled":"false"}}`:                                                    {two, zoe},
		`{"term":{"full_name":"batman"}}`:                                                 {bat},
		`{"term":{"full_name":"Batman"}}`:                                                 {},
		`{"term":{"full_name":"o'neil"}}`:                                                 {two},
		`{"term":{"email":"batman@hotmail.com"}}`:                                         {bat},
		`{"term":{"email":"something.com"}}`:                                              {one},
		`{"terms":{"roles":["some-other-role","nobody"],"boost":2}}`:                      {one, two},
		`{"terms":{"roles":[]}}`:                                                          {},
		`{"prefix":{"roles":"master-of-the"}}`:                                            {one, two},
		`{"prefix":{"username":{"value":"MR","case_insensitive":"true"}}}`:                {one, two},
		`{"wildcard":{"username":"mr-prefix*"}}`:                                          {one, two},
		`{"wildcard":{"username":{"wildcard":"mr-prefix?"}}}`:                             {one, two},
		`{"wildcard":{"username":{"value":"*OFF*user","case_insensitive":true}}}`:         {bat},
		`{"wildcard":{"username":{"value":"*oe","rewrite":"constant_score"}}}`:            {zoe},
		`{"wildcard":{"username":"mr-prefix\\?"}}`:                                        {},
		`{"exists":{"field":"full_name"}}`:                                                {bat, one, two},
		`{"exists":{"field":"roles"}}`:                                                    {bat, one, two},
		`{"exists":{"field":"enabled"}}`:                                                  {bat, one, two, zoe},
		`{"ids":{"values":["user-Zoe","user-nobody"]}}`:                                   {zoe},
		`{"ids":{"values":"user-batman"}}`:                                                {bat},
		`{"range":{"username":{"gte":"b","lt":"mr-prefix2"}}}`:                            {bat, one},
		`{"range":{"username":{"gt":"mr-prefix1","lte":null}}}`:                           {two},
		`{"match":{"full_name":"THE batman"}}`:                                            {bat, one},
		`{"match":{"full_name":{"query":"prefix the","operator":"and"}}}`:                 {one},
		`{"match":{"username":"mr-prefix1 mr-prefix2"}}`:                                  {},
		`{"match":{"username":"mr-prefix1"}}`:                                             {one},
		`{"match":{"full_name":"?!"}}`:                                                    {},
		`{"simple_query_string":{"query":"*"}}`:                                           {bat, one, two, zoe},
		`{"simple_query_string":{"query":""}}`:                                            {},
		`{"simple_query_string":{"query":"zoe batman"}}`:                                  {bat},
		`{"simple_query_string":{"query":"zoe batman","fields":[]}}`:                      {bat},
		`{"simple_query_string":{"query":"*","fields":["password"]}}`:                     {},
		`{"simple_query_string":{"query":"PREF* jr","default_operator":"AND"}}`:           {two},
		`{"simple_query_string":{"query":"mr* Zo*","fields":["user*^2"],"lenient":true}}`: {one, two, zoe},
		`{"simple_query_string":{"query":"batman","fields":["password"]}}`:                {},
		`{"simple_query_string":{"query":"true","fields":["enabled"]}}`:                   {bat, one},
	} {
		expectUsers(t, `{"query":`+query+`}`, want...)
	}
}

func TestWhatClientsAskAboutRoles(t *testing.T) {
	for query, want := range map[string][]string{
		`{"term":{"metadata.team":"a"}}`:                                                {admin},
		`{"term":{"metadata":"a"}}`:                                                     {admin},
		`{"term":{"metadata.n":1234567}}`:                                               {admin},
		`{"term":{"metadata._reserved":true}}`:                                          {reader},
		`{"bool":{"must_not":{"term":{"metadata._reserved":true}}}}`:                    {admin, dotted, plain},
		`{"terms":{"metadata.deep.er":["x","y"]}}`:                                      {admin, dotted},
		`{"term":{"metadata.list.k":"in a list"}}`:                                      {dotted},
		`{"exists":{"field":"metadata.deep"}}`:                                          {},
		`{"exists":{"field":"metadata"}}`:                                               {admin, dotted, reader},
		`{"wildcard":{"applications.application":"*-.kib*"}}`:                           {admin},
		`{"term":{"description":"1.5"}}`:                                                {admin},
		`{"term":{"description":"5"}}`:                                                  {},
		`{"match":{"description":"test"}}`:                                              {admin},
		`{"simple_query_string":{"query":"y","fields":["meta*"]}}`:                      {dotted},
		`{"simple_query_string":{"query":"y","fields":["metadata.deep.er","name"]}}`:    {dotted},
		`{"simple_query_string":{"query":"y","fields":["metadata.*"]}}`:                 {},
		`{"bool":{"filter":[{"prefix":{"name":"a"}},{"exists":{"field":"metadata"}}]}}`: {admin},
	} {
		expectRoles(t, `{"query":`+query+`}`, want...)
	}
}

func TestABoolCombinesItsClauses(t *testing.T) {
	const mr, on = `{"prefix":{"username":"mr"}}`, `{"term":{"enabled":true}}`
	for clauses, want := range map[string][]string{
		`"must":[` + mr + `,` + on + `]`:                                           {one},
		`"must":` + mr + `,"filter":[` + on + `]`:                                  {one},
		`"must":[` + mr + `],"must_not":[` + on + `]`:                              {two},
		`"must_not":[` + mr + `,` + on + `],"adjust_pure_negative":true,"boost":1`: {zoe},
		`"should":[` + mr + `,` + on + `]`:                                         {bat, one, two},
		`"should":[` + mr + `,` + on + `],"minimum_should_match":2`:                {one},
		`"should":[` + mr + `,` + on + `],"minimum_should_match":"-1"`:             {bat, one, two},
		`"should":[` + mr + `,` + on + `],"minimum_should_match":3`:                {},
		`"should":[` + mr + `],"minimum_should_match":0`:                           {one, two},
		`"should":[` + mr + `],"must_not":[` + on + `]`:                            {two},
		`"must":[` + on + `],"should":[` + mr + `]`:                                {bat, one},
		`"filter":[` + on + `],"should":[` + mr + `],"minimum_should_match":1`:     {one},
		`"must":[],"should":[]`:                                                    {bat, one, two, zoe},
		`"should":[],"minimum_should_match":1`:                                     {},
	} {
		expectUsers(t, `{"query":{"bool":{`+clauses+`}}}`, want...)
	}
}

// FuzzSearch checks that no body causes a panic, that every refusal is a printable
// *Error, and that a page is not too large.
func FuzzSearch(f *testing.F) {
	for _, body := range []string{
		``, `{}`, `{"query":{"match_all":{}},"sort":["name"]}`, `{"from":1,"size":2}`,
		`{"query":{"term":{"metadata.team":{"value":"A","case_insensitive":true}}}}`,
		`{"query":{"terms":{"name":["plain",1,true]}}}`, `{"query":{"prefix":{"name":"a"}}}`,
		`{"query":{"wildcard":{"applications.application":"*-.k?b*\\"}}}`, `{"query":{"exists":{"field":"metadata"}}}`,
		`{"query":{"ids":{"values":["role-a"]}}}`, `{"query":{"range":{"name":{"gte":"a","lt":null}}}}`,
		`{"query":{"match":{"description":{"query":"my role","operator":"and"}}}}`,
		`{"query":{"simple_query_string":{"query":"te* my","fields":["desc*","metadata.team^2"]}}}`,
		`{"query":{"bool":{"must":{"match_all":{}},"must_not":[{"ids":{"values":"x"}}],"should":[],"minimum_should_match":-1}}}`,
		`{"sort":[{"name":{"order":"desc"}},"_doc"],"search_after":[null,1],"size":1}`,
	} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		s, err := query.Parse(body, roleFields)
		if err != nil {
			e, ok := errors.AsType[*query.Error](err)
			if !ok || e.Reason == "" || !utf8.ValidString(e.Reason) {
				t.Fatalf("%T %v", err, err)
			}
			return
		}
		page := searched(s, roles, same)
		if page.Hits == nil || len(page.Hits) > page.Total || page.Total > len(roles) {
			t.Fatalf("%d hits of %d", len(page.Hits), page.Total)
		}
		for _, h := range page.Hits {
			asJSON(t, h.Sort)
		}
	})
}
