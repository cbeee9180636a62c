package query_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"jeton/store/query"
)

func TestHitsAreSortedAsAsked(t *testing.T) {
	for sort, want := range map[string][]string{
		`["username"]`:        {zoe, bat, one, two},
		`"username"`:          {zoe, bat, one, two},
		`{"username":"desc"}`: {two, one, bat, zoe},
		`[{"username":{"order":"DESC","unmapped_type":"long"}}]`: {two, one, bat, zoe},
		`[{"username":{}}]`:               {zoe, bat, one, two},
		`["_doc"]`:                        {bat, one, two, zoe},
		`[{"_doc":"desc"}]`:               {zoe, two, one, bat},
		`["enabled"]`:                     {two, zoe, bat, one},
		`["enabled",{"username":"desc"}]`: {two, zoe, one, bat},
		`["roles"]`:                       {bat, one, two, zoe},
		`[{"roles":{"order":"desc"}}]`:    {one, two, bat, zoe},
		`[]`:                              {bat, one, two, zoe},
	} {
		expectUsers(t, `{"sort":`+sort+`}`, want...)
	}
	expectRoles(t, `{"query":{"match_all":{}},"sort":["name"]}`, admin, dotted, plain, reader)
	expectRoles(t, `{"sort":["metadata.team",{"name":"desc"}]}`, admin, reader, plain, dotted)
}

func TestAHitShowsWhatItWasSortedBy(t *testing.T) {
	s := mustParse(t, `{"sort":["enabled",{"roles":"desc"},"_doc"]}`, userFields)
	page := searched(s, users, same)
	got := []string{}
	for _, h := range page.Hits {
		got = append(got, asJSON(t, h.Sort))
	}
	want := []string{`[0,"some-other-role",2]`, `[0,null,3]`, `[1,"some-other-role",1]`, `[1,"bat-cave-admin",0]`}
	if !slices.Equal(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
	for _, h := range searched(mustParse(t, `{"sort":[]}`, userFields), users, same).Hits {
		if h.Sort != nil {
			t.Errorf("an unsorted hit has the keys %v", h.Sort)
		}
	}
}

func TestAPageIsPartOfTheResults(t *testing.T) {
	for _, c := range []struct {
		body  string
		want  []string
		total int
	}{
		{`{"size":2}`, []string{bat, one}, 4},
		{`{"from":1,"size":2}`, []string{one, two}, 4},
		{`{"from":3,"size":"2"}`, []string{zoe}, 4},
		{`{"from":9}`, []string{}, 4},
		{`{"size":0}`, []string{}, 4},
		{`{"size":10000}`, []string{bat, one, two, zoe}, 4},
		{`{"from":1,"query":{"prefix":{"username":"mr"}}}`, []string{two}, 2},
		{`{"sort":["username"],"search_after":["batman-official-user"]}`, []string{one, two}, 4},
		{`{"search_after":["mr-prefix2"],"sort":["username"]}`, []string{}, 4},
		{`{"sort":["enabled","username"],"search_after":[false,"mr-prefix2"],"size":1}`, []string{bat}, 4},
		{`{"sort":[{"roles":"desc"},"_doc"],"search_after":[null,2]}`, []string{zoe}, 4},
	} {
		got, total := found(t, c.body, userFields, users, "username")
		if !slices.Equal(got, c.want) || total != c.total {
			t.Errorf("%s\n got %q of %d\nwant %q of %d", c.body, got, total, c.want, c.total)
		}
	}
}

func TestAnEmptyPageIsAListAndNotNil(t *testing.T) {
	if page := searched(mustParse(t, "", userFields), nil, same); page.Hits == nil {
		t.Error("the hits are nil")
	}
}

func TestAWalkBySearchAfterSeesEveryHitOnceAndInOrder(t *testing.T) {
	for _, sort := range []string{
		`["_doc"]`, `["username"]`, `["enabled","_doc"]`, `[{"enabled":"desc"},{"roles":"desc"},"username"]`, `["roles",{"_doc":"desc"}]`,
	} {
		whole := searched(mustParse(t, `{"sort":`+sort+`}`, userFields), users, same).Hits
		for size := 1; size <= len(users); size++ {
			var walked []query.Hit[query.Record]
			after := ""
			for range users {
				body := fmt.Sprintf(`{"size":%d,"sort":%s%s}`, size, sort, after)
				hits := searched(mustParse(t, body, userFields), users, same).Hits
				if len(hits) == 0 {
					break
				}
				walked = append(walked, hits...)
				after = `,"search_after":` + asJSON(t, hits[len(hits)-1].Sort)
			}
			if !reflect.DeepEqual(walked, whole) {
				t.Errorf("%s by %d: walked %v\nwhole  %v", sort, size, walked, whole)
			}
		}
	}
}

func TestASearchEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	asked := 0
	_, err := query.Run(ctx, mustParse(t, "", userFields), users, func(r query.Record) query.Record {
		asked++
		cancel()
		return r
	})
	if !errors.Is(err, context.Canceled) || asked != 1 {
		t.Errorf("%d records were searched, and then: %v", asked, err)
	}
}
