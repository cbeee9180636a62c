package tokens

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"jeton/cmd/internal/cli"
	"jeton/internal/testing/testkit"
)

func TestAListOfNamesIsReadAsPeopleSaveIt(t *testing.T) {
	for form, text := range map[string]string{
		"names":             "# old hosts\n shop/web/a \n\n-b\nshop/web/a",
		"first column":      "NAME\na\n-b\n",
		"table after grep":  "a   all  -  \"ann  read,write\n-b  all  -  bob\n",
		"joined tables":     "NAME  NODES\na  all\n\ufeffNAME  NODES  ONLY ROLES\n-b  all  read\n",
		"CSV after grep":    "shop/web,a,index,\nshop/web,'-b,index,\n",
		"spreadsheet":       "sep=;\nGiven_To;Name;Service_Account\n\"two\nlines\";a;shop/web\n;;\nsee #12;-b;shop/web\n",
		"tabs and quotes":   "\"service_account\"\t\"name\"\n\"shop/web\"\t\"a\"\nshop/web\t-b\n",
		"title":             "Unused tokens of the shop;;\n;;\nservice_account;name;type\nshop/web;a;index\nshop/web;-b;index\n",
		"sorted CSV":        "shop/web,a,index\nservice_account,name,type\nshop/web,-b,index\n",
		"account then name": "shop/web a\nshop/web -b\n",
	} {
		if list, err := readNames(text, "shop/web"); err != nil || strings.Join(list.names, " ") != "shop/web/a shop/web/-b" {
			t.Errorf("%s: %v, %v", form, list.names, err)
		}
	}
}

func TestABadRowOfNamesIsReportedByItsNumber(t *testing.T) {
	for text, want := range map[string]string{
		"shop/web/a\n\nb": "row 3: the name has no account",
		"given_to,service_account,name\n#keep,a/b,c": "row 2: CSV has no comments",
		"NAME  KEY LAST USED\nshop/web/a  never":     "row 1: it is neither", // the token's new secret may be in use
		"shop/web/*":                                 "row 1: it has no name",
		"shop/web":                                   "row 1: it has no name",
		"shop/web/a shop/web/b":                      "row 1: it is neither",
		"NAME  NODES\nelastic/kibana/a  node1":       "row 2: it is neither",
		"elastic/kibana,a,file":                      "row 1: it is neither",
		"service_account,name,issuer\na/b,main,ci":   "row 1: ",
		"shop/web,a\nshop/web,\"b\nshop/web,c":       "row 2: a quotation mark",
	} {
		_, err := readNames(text, "")
		testkit.WantError(t, err, want)
	}
	_, err := readNames("Service Account,Name,Nodes\nshop/api,a,", "shop/web")
	testkit.WantError(t, err, "different account")
}

func TestATitleIsNeverTakenForAToken(t *testing.T) {
	for _, text := range []string{
		"production\n\nservice_account,name\nshop/web,a\n",
		"Exported,2030-12-31\n\nservice_account;name\nshop/web;a\n",
		"Unused tokens, by age\n\nNAME  NODES\na  all\n",
	} {
		_, err := readNames(text, "shop/web")
		testkit.WantError(t, err, "row 1: it is above the header in row 3: remove it if it is a title")
	}
}

func TestATokenAboveTheHeaderIsNeverTakenForATitle(t *testing.T) {
	for _, above := range []string{"shop/web host1", "shop/web/host1 leaked", "NAME  NODES\nhost1  all", "shop/web/host1  all  never"} {
		list, err := readNames(above+"\naccount,name\nshop/web,host2\n", "shop/web")
		if err == nil && !slices.Contains(list.names, "shop/web/host1") {
			t.Errorf("%q was skipped: %v", above, list.names)
		}
	}
}

func TestALongTableWhoseLastRowHasRolesIsRead(t *testing.T) {
	var text strings.Builder
	table := cli.NewTableWriter(&text, TokenHeader)
	for i := range 10_000 {
		_ = table.Add([]string{fmt.Sprint("shop/web/t", i), "all", "", "", "", ""})
	}
	_ = table.Add([]string{"shop/web/narrow", "all", "", "", "", "", "read"})
	_ = table.Flush() // a strings.Builder never fails
	if list, err := readNames(text.String(), ""); err != nil || len(list.names) != 10_001 {
		t.Errorf("%d names, %v", len(list.names), err)
	}
}
