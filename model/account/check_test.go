package account_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"jeton/model/account"
)

func ask(t *testing.T, body string) account.PrivilegesRequest {
	t.Helper()
	q, err := account.ParsePrivilegesRequest([]byte(body))
	if err != nil {
		t.Fatalf("%s: %v", body, err)
	}
	return q
}

func TestEachPrivilegeHasItsOwnAnswer(t *testing.T) {
	d := parse(t, `{"cluster":["monitor"],"indices":[{"names":"logs-*","privileges":"read"}],`+
		`"applications":[{"application":"kib-a","privileges":"read","resources":"space:*"}]}`)
	q := ask(t, `{"cluster":["monitor","manage","cluster:monitor/main"],`+
		`"index":[{"names":["logs-1","logs-*","*"],"privileges":["read","write"]}],`+
		`"application":[{"application":"kib-a","privileges":["read","write","data:read/one"],"resources":["space:1","*"]}]}`)
	want := `{"has_all_requested":false,"cluster":{"cluster:monitor/main":true,"manage":false,"monitor":true},` +
		`"index":{"*":{"read":false,"write":false},"logs-*":{"read":true,"write":false},"logs-1":{"read":true,"write":false}},` +
		`"application":{"kib-a":{"*":{"data:read/one":false,"read":false,"write":false},"space:1":{"data:read/one":true,"read":true,"write":false}}}}`
	if got := encode(t, (account.Roles{&d}).Check(work(), q, definitions)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestSuperuserHasAllThatIsNotRestricted(t *testing.T) {
	superuser := account.Superuser()
	roles := account.Roles{&superuser}
	for body, want := range map[string]bool{
		`{"index":[{"names":"create","privileges":["all"]}]}`:                                                 true,
		`{"index":[{"names":"*","privileges":["all"]}]}`:                                                      true,
		`{"index":[{"names":"*","privileges":["all"],"allow_restricted_indices":true}]}`:                      false,
		`{"index":[{"names":"*","privileges":["read"],"allow_restricted_indices":true}]}`:                     true,
		`{"index":[{"names":".security-7","privileges":["read"]}]}`:                                           true,
		`{"index":[{"names":".security-7","privileges":["write"]}]}`:                                          false,
		`{"index":[{"names":".security*","privileges":["read"]}]}`:                                            false, // nothing but restricted names
		`{"application":[{"application":"any","privileges":["undefined","a:*"],"resources":["*"]}]}`:          true,
		`{"cluster":["all"],"index":[{"names":["a","/~(b)/"],"privileges":["manage","read_failure_store"]}]}`: true,
	} {
		if got := roles.Check(work(), ask(t, body), definitions).HasAll; got != want {
			t.Errorf("%s: %v, want %v", body, got, want)
		}
	}
}

func TestAPrivilegeRequestedTwiceMustBeHeldBothTimes(t *testing.T) {
	superuser := account.Superuser()
	q := ask(t, `{"index":[{"names":"*","privileges":"all","allow_restricted_indices":true},{"names":"*","privileges":"all"}]}`)
	a := (account.Roles{&superuser}).Check(work(), q, definitions)
	if a.HasAll || a.Index["*"]["all"] {
		t.Errorf("got %+v, want all on * denied", a)
	}
}

func TestAnInvalidPrivilegesRequestIsRefused(t *testing.T) {
	many := func(n int) string {
		var names []string
		for i := range n {
			names = append(names, fmt.Sprintf("%q", fmt.Sprint("n", i)))
		}
		return strings.Join(names, ",")
	}
	for body, want := range map[string]account.DescriptorError{
		`{}`:                       {"failed to parse privileges check. All privilege fields [cluster,index,applications] are missing", false, false},
		`{"cluster":[]}`:           {"must specify at least one privilege", true, false},
		`{"indices":[]}`:           {"failed to parse privileges check. unexpected field [indices] in [privileges check]", false, false},
		`{"cluster":"none","a":1}`: {"failed to parse privileges check. unexpected field [a] in [privileges check]", false, false},
		`{"index":[{"names":"a","privileges":"read","query":"{}"}]}`:                                               {"Field [query] is not supported in a has_privileges request", false, false},
		`{"index":[{"names":"a","privileges":"read","field_security":{"grant":"a"}}]}`:                             {"Field [field_security] is not supported in a has_privileges request", false, false},
		`{"application":[{"application":"kib*","privileges":"read","resources":"*"}]}`:                             {"Application names may not contain '*' (found 'kib*')", true, false},
		`{"application":[],"applications":[]}`:                                                                     {"failed to parse privileges check. duplicate field [applications] in [privileges check]", false, false},
		`{"application":[{"application":"kib","privileges":[` + many(101) + `],"resources":[` + many(100) + `]}]}`: {"the request asks for more than [10000] answers, split it", true, false},
	} {
		_, err := account.ParsePrivilegesRequest([]byte(body))
		var refusal *account.DescriptorError
		if !errors.As(err, &refusal) || *refusal != want {
			t.Errorf("%.100s: got %+v, want %+v", body, refusal, want)
		}
	}
}

func TestARequestForAnUnknownPrivilegeIsAWrongArgument(t *testing.T) {
	for body, want := range map[string]string{
		`{"cluster":["nope"]}`:                              "unknown cluster privilege [nope]. a privilege must be",
		`{"index":[{"names":["a"],"privileges":["nope"]}]}`: "unknown index privilege [nope]. a privilege must be",
	} {
		_, err := account.ParsePrivilegesRequest([]byte(body))
		refusal, _ := errors.AsType[*account.DescriptorError](err)
		if refusal == nil || !refusal.Argument || refusal.Validation || !strings.HasPrefix(refusal.Reason, want) {
			t.Errorf("%s: %+v", body, refusal)
		}
	}
}

// Kibana checks everything that its screens can do in one request.
func TestALongPrivilegesRequestWithFewChecksIsAccepted(t *testing.T) {
	list := func(format string) string {
		var names []string
		for i := range 5000 {
			names = append(names, fmt.Sprintf(format, i))
		}
		return strings.Join(names, ",")
	}
	q := ask(t, `{"application":[{"application":"kibana-.kibana","privileges":[`+list(`"ui:f%d/show"`)+`],"resources":["*","space:default"]}]}`)
	superuser := account.Superuser()
	if a := (account.Roles{&superuser}).Check(work(), q, definitions); !a.HasAll || len(a.Application["kibana-.kibana"]["*"]) != 5000 {
		t.Error("not all is answered, or not all is held")
	}
	var actions []string
	if err := json.Unmarshal([]byte("["+list(`"ui:f%d/show"`)+"]"), &actions); err != nil {
		t.Fatal(err)
	}
	if err := (account.ApplicationPrivilege{Application: "kibana-.kibana", Name: "all", Actions: actions}).Check(); err != nil {
		t.Error(err)
	}
}

func TestTenThousandChecksAreAnswered(t *testing.T) {
	kibana, _ := account.ReservedRole("kibana_system")
	var e account.IndexPrivileges
	for i := range 400 {
		e.Names = append(e.Names, fmt.Sprintf("logs-elastic_agent.status_change-%d-*", i))
	}
	e.Privileges = account.IndexPrivilegeNames()
	w := work()
	for range 2 { // the second time in an up-to-date state
		a := (account.Roles{kibana}).Check(w, account.PrivilegesRequest{Index: []account.IndexPrivileges{e}}, definitions)
		if !a.HasAll || w.Err() != nil {
			t.Errorf("all are held: %v, %v", a.HasAll, w.Err())
		}
	}
}

func FuzzParsePrivilegesRequest(f *testing.F) {
	f.Add([]byte(`{"cluster":["monitor"],"index":[{"names":["logs-?","/a|~b/"],"privileges":["read"]}],"application":[{"application":"kib-a","privileges":["a"],"resources":["*"]}]}`))
	f.Add([]byte(`{"cluster":"all","index":[{"names":"a","privileges":"indices:*","allow_restricted_indices":true}],"applications":null}`))
	roles := account.Roles{{
		Cluster: []string{"monitor", "cluster:*/?et"},
		Indices: []account.IndexPrivileges{{Names: []string{"/~(a.*)/", "b?"}, Privileges: []string{"read", "indices:a*"}}},
	}}
	f.Fuzz(func(t *testing.T, body []byte) {
		first, err := account.ParsePrivilegesRequest(body)
		if err != nil {
			var refusal *account.DescriptorError
			if !errors.As(err, &refusal) || refusal.Reason == "" {
				t.Fatalf("refused with %v", err)
			}
			return
		}
		text, err := json.Marshal(first)
		if err != nil {
			t.Fatal(err)
		}
		second, err := account.ParsePrivilegesRequest(text)
		if err != nil || !reflect.DeepEqual(first, second) {
			t.Fatalf("%s became %+v, %v", text, second, err)
		}
		roles.Check(work(), first, definitions)
	})
}

func TestASummaryIsSortedAndMerged(t *testing.T) {
	a := parse(t, `{"cluster":["monitor","all"],"run_as":["b","a"],"global":{"application":{"manage":{"applications":["x"]}}},`+
		`"indices":[{"names":["b","a"],"privileges":["write"]},{"names":"a","privileges":"read","query":"{}","field_security":{"grant":"x","except":[]}},{"names":"a","privileges":"read","query":"{}","field_security":{"grant":"x"}}],`+
		`"applications":[{"application":"kib","privileges":"write","resources":"*"}]}`)
	b := parse(t, `{"cluster":["all"],"run_as":"a","global":{"profile":{"write":{"applications":"y"}},"application":{"manage":{"applications":["w","x"]}}},`+
		`"indices":[{"names":["a","b"],"privileges":["read"],"field_security":{"grant":"*"}},{"names":["a"],"privileges":["read"],"allow_restricted_indices":true}],`+
		`"applications":[{"application":"kib","privileges":["read"],"resources":"*"}],`+
		`"remote_indices":[{"names":["b","a"],"privileges":["write"],"clusters":["eu","de"]},{"names":["a","b"],"privileges":["read"],"clusters":["de","eu"]},{"names":"a","privileges":"read","query":"{}","clusters":"eu"}],`+
		`"remote_cluster":[{"privileges":["monitor_stats"],"clusters":["eu","de"]},{"privileges":["monitor_stats"],"clusters":["de","eu"]}]}`)
	want := `{"cluster":["all","monitor"],` +
		`"global":[{"application":{"manage":{"applications":["x"]}}},{"application":{"manage":{"applications":["w","x"]}}},{"profile":{"write":{"applications":["y"]}}}],` +
		`"indices":[{"names":["a"],"privileges":["read"],"allow_restricted_indices":true},` +
		`{"names":["a"],"privileges":["read"],"field_security":[{"grant":["x"]}],"query":["{}"],"allow_restricted_indices":false},` +
		`{"names":["a","b"],"privileges":["read","write"],"allow_restricted_indices":false}],` +
		`"applications":[{"application":"kib","privileges":["read","write"],"resources":["*"]}],"run_as":["a","b"],` +
		`"remote_indices":[{"names":["a"],"privileges":["read"],"query":["{}"],"allow_restricted_indices":false,"clusters":["eu"]},` +
		`{"names":["a","b"],"privileges":["read"],"allow_restricted_indices":false,"clusters":["de","eu"]},` +
		`{"names":["a","b"],"privileges":["write"],"allow_restricted_indices":false,"clusters":["de","eu"]}],` +
		`"remote_cluster":[{"privileges":["monitor_stats"],"clusters":["de","eu"]}]}`
	for range 10 { // maps have no part in the order
		if got := encode(t, (account.Roles{&a, nil, &b}).Summary()); got != want {
			t.Fatalf("got  %s\nwant %s", got, want)
		}
	}
	if a.RunAs[0] != "b" || a.Indices[0].Names[0] != "b" {
		t.Error("the descriptor itself was sorted")
	}
}

func TestASummaryMergesTheLimitsAndResourcesOfRoles(t *testing.T) {
	a := parse(t, `{"indices":[{"names":"both","privileges":"read","query":"{\"b\":1}","field_security":{"grant":"y"}},`+
		`{"names":"one","privileges":"read","query":"{}","field_security":{"grant":"y"}}],`+
		`"applications":[{"application":"kib","privileges":"read","resources":"b"}]}`)
	b := parse(t, `{"indices":[{"names":"both","privileges":"write","query":"{\"a\":1}","field_security":{"grant":"x"}},{"names":"one","privileges":"monitor"}],`+
		`"applications":[{"application":"kib","privileges":"read","resources":"a"}]}`)
	denial := parse(t, `{"indices":[{"names":"both","privileges":"none"}]}`)
	want := `{"cluster":[],"global":[],"indices":[` +
		`{"names":["both"],"privileges":["read","write"],"field_security":[{"grant":["x"]},{"grant":["y"]}],"query":["{\"a\":1}","{\"b\":1}"],"allow_restricted_indices":false},` +
		`{"names":["one"],"privileges":["monitor","read"],"allow_restricted_indices":false}],` +
		`"applications":[{"application":"kib","privileges":["read"],"resources":["a","b"]}],"run_as":[]}`
	for _, roles := range []account.Roles{{&a, &b, &denial}, {&denial, &b, &a, &b}} {
		if got := encode(t, roles.Summary()); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestASummaryOfNothingIsEmptyLists(t *testing.T) {
	want := `{"cluster":[],"global":[],"indices":[],"applications":[],"run_as":[]}`
	if got := encode(t, account.Roles(nil).Summary()); got != want {
		t.Errorf("got %s", got)
	}
}
