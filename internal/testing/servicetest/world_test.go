package servicetest_test

import (
	"go/ast"
	"go/types"
	"io/fs"
	"maps"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/testing/servicetest"
	"jeton/internal/testing/storetest"
	"jeton/ops"
	"jeton/protect"
	"jeton/store"
)

// node is a node of the store's tests with all features.
type node struct {
	*storetest.Node
	Store   *store.Store
	Protect *protect.Service
	Ops     *ops.Service
}

func oneNode(t *testing.T) *node {
	n := storetest.OneNode(t)
	all := servicetest.Assemble(n.Core, protect.Config{}, store.Config{}, ops.Config{
		Peers: n.Peers, Now: n.Now, Logger: n.Logger,
		Stats:        func() ops.NodeStats { return ops.NodeStats{} },
		Certificates: func() ops.NodeCertificates { return ops.NodeCertificates{} },
		NewCA: func(name string) (fsm.CA, error) {
			ca, err := peer.NewCA(name)
			return fsm.CA{Certificate: string(ca.Certificate), Key: fsm.Sensitive(ca.Key)}, err
		},
	})
	n.Reopen(store.Config{Protection: all.Protect})
	maps.Copy(n.Answers, all.Topics())
	return &node{n, all.Store, all.Protect.Service, all.Ops.Service}
}

// services returns all that handlers get.
func (n *node) services() []any {
	all := []any{n.Service, n.Protect, n.Ops}
	for _, room := range reflect.ValueOf(*n.Store).Fields() {
		all = append(all, room.Interface())
	}
	return all
}

// features returns the directories of all packages on the floors from auth to ops.
func features(t *testing.T) (dirs []string) {
	t.Helper()
	for _, floor := range []string{"auth", "store", "protect", "ops"} {
		err := filepath.WalkDir(filepath.Join(root, floor), func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() {
				dirs = append(dirs, path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return dirs
}

const root = "../../.."

// A new feature must not escape the tests of this package.
func TestEveryServiceIsAssembled(t *testing.T) {
	assembled := map[string]bool{}
	for _, s := range oneNode(t).services() {
		assembled[filepath.Join(root, strings.TrimPrefix(reflect.TypeOf(s).Elem().PkgPath(), "jeton/"))] = true
	}
	for _, dir := range features(t) {
		functions(t, dir, func(f *ast.FuncDecl) {
			if f.Recv != nil && types.ExprString(f.Recv.List[0].Type) == "*Service" && !assembled[dir] {
				assembled[dir] = true
				t.Errorf("%s has a Service that node.services does not return", dir)
			}
		})
	}
}
