package releases

import (
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// The commits of the releases.
const (
	firstRelease   = "ce82578"
	secondRelease  = "dda1b1e"
	thirdRelease   = "4dc7338"
	fourthRelease  = "63ae083e"
	fifthRelease   = "8e6a1936"
	sixthRelease   = "66b49c23"
	seventhRelease = "a248c1ed"
	latestRelease  = Latest
)

// latestLevel is the feature level of the latest release. The working tree may have a higher level.
const latestLevel = 17

const repository = "../.."

// release returns the program of a commit.
func release(t *testing.T, commit string, tags ...string) string {
	t.Helper()
	if commit != latestRelease && *golden == "" {
		testkit.OnlyIn(t, testkit.Releases)
	}
	return programtest.Release(t, commit, tags...)
}

// current returns the program of the working tree.
func current(t *testing.T) string { return programtest.BuildFrom(t, repository, t.TempDir()) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
