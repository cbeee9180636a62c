package apply

import (
	"bytes"
	"fmt"
	"testing"

	"jeton/client"
)

func TestPartsGiveTheSameFileAsOneDocument(t *testing.T) {
	for _, records := range []int{0, 1, recordsPerPart, 2*recordsPerPart + 1} {
		for _, comment := range []string{"", "a comment"} {
			file := mapping()
			file.HeadComment = comment
			for _, section := range []string{"issuers", "accounts"} {
				list := mapping()
				for i := range records { // a literal block is the value that depends most on what follows it
					add(list, fmt.Sprint("name-", i), objectNode(object{"a": []any{"b"}, "ca": "-----BEGIN X-----\nAB\n"}, nil))
				}
				add(file, section, list)
			}
			want, _ := encode(file)
			if got, err := encodeInParts(file); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%d records: error %v, and the file\n%s\nwant\n%s", records, err, got, want)
			}
		}
	}
}

// BenchmarkExport does what jeton export does with 2,000 accounts, each with a trust and a service.
func BenchmarkExport(b *testing.B) {
	var actual client.Configuration
	for i := range 2000 {
		name := fmt.Sprintf("team-%d/app-%d", i/10, i%10)
		actual.Records = append(actual.Records,
			recordOf(Account, name, object{"roles": []string{"common"}}),
			recordOf(Trust, name+"/main", object{"issuer": "ci", "claims": object{"sub": name}}),
			recordOf("service", name, object{"url": fmt.Sprintf("https://app-%d.example", i), "allow": object{"web": object{"accounts": []string{name}}}}))
	}
	b.ReportAllocs()
	for b.Loop() {
		file, err := Export(actual, nil, "here")
		if err == nil {
			err = CheckExport(file, actual)
		}
		if err != nil {
			b.Fatal(err)
		}
	}
}
