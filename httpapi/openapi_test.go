package httpapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"jeton/model/gateway"
)

// The file has the routes that need earlier requests, or that no other golden file has. All of its
// requests go to one world, and $backup is a backup of it.
func TestTheStoryOfTheOtherRoutes(t *testing.T) {
	w := newWorld()
	address, backup := serve(t, w.with(Config{})), w.backup()
	for _, c := range readGolden(t, "testdata/routes.story") {
		t.Run(c.name, func(t *testing.T) { c.check(t, exchange(t, address, strings.Replace(c.request, "$backup", backup, 1))) })
	}
}

// operation is what these tests read of the OpenAPI document. test/openapi checks its schemas.
type operation struct {
	Parameters  []parameter
	RequestBody *struct{ Required bool }
	Security    *[]json.RawMessage
	Privileges  []string `json:"x-privileges"`
	Caller      string   `json:"x-caller"`

	query []string // the names of its query parameters, sorted
}

type parameter struct {
	Name, In string
	Ref      string `json:"$ref"`
	Explode  *bool
	Schema   json.RawMessage
}

// describedOperations returns the operations of the served document, by "METHOD /path/:segment".
func describedOperations(t *testing.T) map[string]operation {
	t.Helper()
	var doc struct {
		Paths      map[string]map[string]json.RawMessage
		Components struct{ Parameters map[string]parameter }
	}
	must(json.Unmarshal(newWorld().ask("GET /_jeton/openapi.json").Body.Bytes(), &doc))
	all := map[string]operation{}
	for path, item := range doc.Paths {
		var shared []parameter
		if list, ok := item["parameters"]; ok {
			must(json.Unmarshal(list, &shared))
			delete(item, "parameters")
		}
		for method, text := range item {
			var o operation
			must(json.Unmarshal(text, &o))
			names := map[string][]string{}
			for _, p := range slices.Concat(shared, o.Parameters) {
				if p.Ref != "" {
					p = doc.Components.Parameters[strings.TrimPrefix(p.Ref, "#/components/parameters/")]
				}
				names[p.In] = append(names[p.In], p.Name)
			}
			o.query = sortedSet(names["query"])
			all[strings.ToUpper(method)+" "+strings.NewReplacer("{", ":", "}", "").Replace(path)] = o
		}
	}
	return all
}

func sortedSet(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

func TestTheOpenAPIDocumentHasExactlyTheRoutesAndParameters(t *testing.T) {
	described := describedOperations(t)
	take := func(name string, query []string) (operation, bool) {
		o, ok := described[name]
		delete(described, name)
		if !ok {
			t.Errorf("%s is missing: describe it in httpapi", name)
		} else if !slices.Equal(o.query, query) {
			t.Errorf("%s is described with the parameters\n%v, but has\n%v", name, o.query, query)
		}
		return o, ok
	}
	for method, rt := range eachRoute {
		name := method + " " + rt.path
		o, ok := take(name, sortedSet(slices.Collect(maps.Keys(rt.params)), slices.Collect(maps.Keys(commonParams))))
		if !ok {
			continue
		}
		needsBody := rt.body == formBody || rt.body == requiredBody && rt.params["source"] == nil
		if body := o.RequestBody; (body != nil) != (rt.body != noBody) || body != nil && body.Required != needsBody {
			t.Errorf("%s: its requestBody does not match the route", name)
		}
		if open := o.Security != nil && len(*o.Security) == 0; open != rt.open {
			t.Errorf("%s: its security does not match the route", name)
		}
		if (o.Caller != "") != rt.guard {
			t.Errorf("%s: its x-caller does not match the route", name)
		}
	}
	take("GET "+gatewayPath, sortedSet([]string{
		gateway.ParamService, gateway.ParamAccount, gateway.ParamRole, gateway.ParamPrivilege, gateway.ParamAudience, gateway.ParamUsers, gateway.ParamChallenge, gateway.ParamTokenHeader,
	}))
	take("GET "+gatewayPath+"/:path", nil)
	take("GET "+checkPath+":namespace/:name/:path", nil)
	for name := range described {
		t.Errorf("%s is described, but is no route", name)
	}
}

// A request without a proper body may be refused for that. It must never succeed without one of the
// described privileges, and never be forbidden with all of them.
func TestTheOpenAPIDocumentNamesThePrivilegesThatARouteNeeds(t *testing.T) {
	segment := regexp.MustCompile(`:\w+`)
	for name, o := range describedOperations(t) {
		if strings.Contains(name, gatewayPath) || strings.Contains(name, checkPath) || o.Caller != "" {
			continue
		}
		request := segment.ReplaceAllString(name, "mary")
		if strings.HasSuffix(name, ":username/_has_privileges") {
			request = segment.ReplaceAllString(name, "carol")
		}
		request += "\nAuthorization: Basic Y2Fyb2w6czNrcml0LXBhc3N3b3Jk" // carol, who has the role lost
		if o.RequestBody != nil {
			request += "\nContent-Type: application/json\n\n{}"
		}
		statusWith := func(privileges []string) int {
			w := newWorld()
			list, err := json.Marshal(orEmpty(privileges))
			must(err)
			if a := w.ask(fmt.Sprintf(`PUT /_security/role/lost {"cluster":%s}`, list)); a.Code != http.StatusOK {
				t.Fatalf("%s: %s", name, a.Body)
			}
			return exchange(t, serve(t, w.with(Config{})), request).status
		}
		if status := statusWith(o.Privileges); status == http.StatusForbidden || status == http.StatusUnauthorized {
			t.Errorf("%s needs more than %v: %d", name, o.Privileges, status)
		}
		for i, privilege := range o.Privileges {
			status := statusWith(slices.Delete(slices.Clone(o.Privileges), i, i+1))
			if status != http.StatusForbidden && status != http.StatusBadRequest {
				t.Errorf("%s does not need %s: %d", name, privilege, status)
			}
		}
	}
}

// A repeated parameter would mean "and" to the server, where a list means "or".
func TestListsInAQueryAreDescribedWithCommas(t *testing.T) {
	for name, o := range describedOperations(t) {
		for _, p := range o.Parameters {
			isList := strings.Contains(string(p.Schema), "Strings") || strings.Contains(string(p.Schema), `"array"`)
			if isList && (p.Explode == nil || *p.Explode) {
				t.Errorf("%s: %s lacks explode: false", name, p.Name)
			}
		}
	}
}
