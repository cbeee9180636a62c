package packaging_test

import (
	"debug/buildinfo"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestTheNoticesHaveTheLicenseOfEachModuleInTheBinary(t *testing.T) {
	run := func(name string, args ...string) string {
		cmd := exec.Command(name, args...)
		cmd.Dir = ".."
		var stderr strings.Builder
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
		}
		return string(out)
	}
	program := filepath.Join(t.TempDir(), "jeton")
	run("go", "build", "-o", program, "./cmd/jeton")
	info, err := buildinfo.ReadFile(program)
	if err != nil || len(info.Deps) == 0 {
		t.Fatal(info, err)
	}
	notices := run("sh", "packaging/scripts/notices.sh")
	for _, module := range info.Deps {
		if module.Path == "jeton/client" { // under Jeton's LICENSE
			continue
		}
		_, license, found := strings.Cut(notices, "\n"+module.Path+" "+module.Version+"\n")
		license, _, _ = strings.Cut(license, "\n-----")
		if !found || !strings.Contains(strings.ToLower(license), "copyright") {
			t.Errorf("no license of %s %s", module.Path, module.Version)
		}
	}
}

func TestPackagesArchivesAndImageHaveTheLicenses(t *testing.T) {
	archive := release(t).list("archives")[0]
	var archived, installed []string
	for _, file := range archive.list("files") {
		src, _ := file["src"].(string)
		archived = append(archived, src)
	}
	for _, file := range release(t).list("nfpms")[0].list("contents") {
		src, _ := file["src"].(string)
		installed = append(installed, src)
	}
	for what, files := range map[string][]string{"archive": append(archived, archive.texts("files")...), "package": installed} {
		// LICENSE is among the documents, which link to it.
		if !slices.Contains(files, "bin/package/doc") || !slices.Contains(files, "bin/package/NOTICES") {
			t.Errorf("the %s has %q", what, files)
		}
	}
	if got := imageArgs(t, "COPY"); !slices.Contains(got, "doc /usr/share/doc/jeton") {
		t.Errorf("the image has %q", got)
	}
}
