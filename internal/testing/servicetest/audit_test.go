package servicetest_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/servicetest"
	"jeton/internal/testing/storetest"
	"jeton/model/resource"
)

// These tests make sure that every decision is audited, also in future code.

// parsed are the files of a package's code.
func parsed(t *testing.T, dir string) (files []*ast.File) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	return files
}

// functions calls visit for every function of a package.
func functions(t *testing.T, dir string, visit func(*ast.FuncDecl)) {
	t.Helper()
	for _, file := range parsed(t, dir) {
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok {
				visit(f)
			}
		}
	}
}

func TestEveryCommandHasAnAuditEvent(t *testing.T) {
	commands := map[string]bool{}
	functions(t, root+"/fsm", func(f *ast.FuncDecl) {
		if f.Name.Name == "apply" && f.Recv != nil {
			commands[f.Recv.List[0].Type.(*ast.StarExpr).X.(*ast.Ident).Name] = true
		}
	})
	if len(commands) < 20 {
		t.Fatalf("found %d commands only", len(commands))
	}
	functions(t, root+"/auth/audit", func(f *ast.FuncDecl) {
		if !slices.Contains([]string{"ChangeBy", "recordChangedBy", "changeOfCluster"}, f.Name.Name) {
			return
		}
		ast.Inspect(f, func(n ast.Node) bool {
			if clause, ok := n.(*ast.CaseClause); ok {
				for _, e := range clause.List {
					delete(commands, e.(*ast.StarExpr).X.(*ast.SelectorExpr).Sel.Name)
				}
			}
			return true
		})
	})
	for name := range commands {
		t.Errorf("the command fsm.%s has no case in auth/audit: add its audit event, or list it as housekeeping", name)
	}
}

// In all features, only these functions may make these calls; each of them audits.
func TestEveryProposalAndEveryRefusalIsAudited(t *testing.T) {
	allowed := map[string][]string{
		"p.log.Commit":               {"commit"},
		"p.log.Revoke":               {"commit"},
		"p.commit":                   {"carryOut"},
		"revokeEntries":              {"revokeAll"},
		"s.peers.Remove":             {"RemoveNode", "LocalRemoveNode"},
		"s.peers.Leave":              {"Leave"},
		"s.peers.SetVoting":          {"setVoting"},
		"s.peers.TransferLeadership": {"TransferLeadership"},
		"p.carryOut":                 {"propose", "endUnboundTokens"}, // which completes an audited change
		"checkAction":                {"Authorize", "authorizeAgain"},
		"checkClaims":                {"AuthorizeClaim", "AuthorizeEarly", "authorizeAgain"},
		// refuseEnrollment audits CreatorMayEnroll, and the last three belong to a dry run.
		"JudgeClaim":       {"checkClaims", "Permits", "CreatorMayEnroll", "tokenOfKey", "judge", "mayGive", "Delete"},
		"denied":           {"checkAction", "checkClaims", "JudgeClaim"},
		"&PermissionError": {"denied", "JudgeClaim", "widening", "AuthorizeGateway", "authorizeGuard", "refuseRenewal", "judgeCaller"}, // CheckService audits the last
		"widening":         {"CheckNotWider", "Widening"},
		"wants.Widening":   {"authorize"},
	}
	seen := map[string]bool{}
	check := func(f *ast.FuncDecl) {
		ast.Inspect(f, func(n ast.Node) bool {
			what := ""
			switch n := n.(type) {
			case *ast.CallExpr:
				if what = dotted(n.Fun); strings.HasSuffix(what, ".JudgeClaim") { // every feature can reach it
					what = "JudgeClaim"
				}
			case *ast.CompositeLit:
				what = "&" + strings.TrimPrefix(dotted(n.Type), "auth.")
			}
			if in, bound := allowed[what]; bound {
				seen[what] = true
				if !slices.Contains(in, f.Name.Name) {
					t.Errorf("%s has %s, which would not be audited; it belongs into %v", f.Name.Name, what, in)
				}
			}
			return true
		})
	}
	for _, dir := range features(t) {
		functions(t, dir, check)
	}
	if len(seen) != len(allowed) {
		t.Errorf("of %v only %v were found: have they other names now?", allowed, seen)
	}
}

// These two permissions check no privilege, so an operation must not help itself to them.
func TestOnlyConstructorsActAsTheNodeAndOnlyHoldersNeedNoPrivilege(t *testing.T) {
	allowed := map[string][]string{"AsNode": {"New", "NewJob"}, "AsHolder": {"AuthorizeOwn", "refuseEnrollment"}}
	seen := map[string]bool{}
	for _, dir := range features(t) {
		functions(t, dir, func(f *ast.FuncDecl) {
			ast.Inspect(f, func(n ast.Node) bool {
				if use, is := n.(*ast.SelectorExpr); is && allowed[use.Sel.Name] != nil {
					if seen[use.Sel.Name] = true; !slices.Contains(allowed[use.Sel.Name], f.Name.Name) {
						t.Errorf("%s in %s uses %s, which belongs in %v: propose with the result of AuthorizeChange", f.Name.Name, dir, use.Sel.Name, allowed[use.Sel.Name])
					}
				}
				return true
			})
		})
	}
	if len(seen) != len(allowed) {
		t.Errorf("of %v only %v were found: have they other names now?", allowed, seen)
	}
}

func dotted(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return dotted(e.X) + "." + e.Sel.Name
	}
	return ""
}

// Each authorization is audited exactly once, as granted or denied.
func TestEveryUseCaseAuditsItsAuthorization(t *testing.T) {
	for _, c := range []struct {
		name string
		who  auth.Identity
		want string
	}{{"without privileges", storetest.Nobody, "access_denied"}, {"with all privileges", storetest.Elastic, "access_granted"}} {
		t.Run(c.name, func(t *testing.T) {
			n := oneNode(t)
			for _, o := range servicetest.Operations[auth.Identity](t, withoutIdentity, n.services()...) {
				if strings.HasPrefix(o.Name, "Authorize") { // it takes the action as an argument
					continue
				}
				n.Audited.Recorded()
				_ = o.Call(auth.WithRequest(t.Context(), &auth.Request{ID: "r1"}), c.who)
				access := slices.DeleteFunc(n.Audited.Recorded(), func(s string) bool { return !strings.HasPrefix(s, "access_") })
				everybodys := slices.Contains([]string{"WhoAmI", "HasPrivileges", "UserPrivileges", "ChangePassword", "CreateAccessTokenFor", "IntrospectToken", "RevokeToken", "StartSession", "EndSession", "Addresses", "Renewal", "RenewOwnToken", "CreateLoginCode", "Self"}, o.Name)
				want := c.want
				if o.Name == "RenewGuard" || o.Name == "Recheck" || o.Name == "ReportProxy" { // no privilege grants these
					want = "access_denied"
				}
				if len(access) != 1 || !strings.HasPrefix(access[0], want) && !everybodys {
					t.Errorf("%s recorded %q, want one %s", o.Name, access, want)
				}
			}
		})
	}
}

func TestTheDocumentedTableHasEveryChange(t *testing.T) {
	page, err := os.ReadFile(root + "/docs/reference/audit.md")
	if err != nil {
		t.Fatal(err)
	}
	changes := map[string]bool{}
	functions(t, root+"/auth/audit", func(f *ast.FuncDecl) {
		ast.Inspect(f, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || dotted(call.Fun) != "changed" {
				return true
			}
			if name, ok := call.Args[0].(*ast.BasicLit); ok && name.Kind == token.STRING {
				text, err := strconv.Unquote(name.Value)
				if err != nil {
					t.Fatal(err)
				}
				changes[text] = true
			}
			return true
		})
	})
	for _, kind := range resource.Kinds {
		changes[kind.Operation("put")], changes[kind.Operation("delete")] = true, true
	}
	if len(changes) < 30 {
		t.Fatalf("found %d changes only", len(changes))
	}
	for name := range changes {
		if !strings.Contains(string(page), "`"+name+"`") {
			t.Errorf("docs/reference/audit.md does not have %s", name)
		}
	}
}
